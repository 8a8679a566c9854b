/**
 * A naive reference model of the keyspace, built by replaying the committed log. It keeps a full map for each revision, and the expected response for
 * each entry. It is independent of the product's store, and shares only the message encodings with it.
 */

import { COMMAND_KIND, type Command, decodeCommand } from '../../../src/protocol/command.ts';
import { etcdserverpb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { type Kv, kvOf, numberOf, textOf } from '../history.ts';
import { ReplayedAdmission } from './replayed-admission.ts';
import { idOf, ReplayedLeases } from './replayed-leases.ts';
import type { Committed } from './state-machine-safety.ts';

export interface ReplayedCommand {
	readonly index: number;
	readonly slot: number;
	readonly body: string;
	/** The revision of the keyspace after the command. */
	readonly revision: number;
	readonly mutates: boolean;
	/** The expected response as text, or null if the command is rejected. */
	readonly response: string | null;
}

export interface Change {
	readonly key: string;
	/** Null if the key was deleted. */
	readonly kv: Kv | null;
}

type Keys = ReadonlyMap<string, Kv>;
interface KeyRange {
	readonly key?: Uint8Array | null;
	readonly range_end?: Uint8Array | null;
}

const { PutRequest, DeleteRangeRequest, TxnRequest, CompactionRequest } = etcdserverpb;

export class Replay {
	readonly commands: ReplayedCommand[] = [];
	/** Indexed by revision. Revision 1 is the empty keyspace. */
	readonly states: Keys[] = [new Map(), new Map()];
	/** Indexed by revision. The changes of each revision are in key order. */
	readonly changes: (readonly Change[])[] = [[], []];
	readonly leases = new ReplayedLeases();
	readonly admission = new ReplayedAdmission();
	/** Has the text "REVISION USER" if the user could read at any time while that revision was the latest. */
	readonly #readers = new Set<string>();
	#compacted = -1;

	constructor(committed: readonly Committed[]) {
		for (const entry of committed) {
			const command = decodeCommand(entry.payload);
			// A command that is bound to a leader's term has no effect in an entry of another term.
			if (command !== null && (command.term === 0 || command.term === entry.term) && this.admission.apply(command)) {
				this.#apply(entry.index, command);
			}
			for (const user of ['root', 'app', ''].filter((each) => this.admission.mayUseKeys(each))) {
				this.#readers.add(`${this.revision} ${user}`);
			}
		}
	}

	/** The compact revision, or -1 if there has been no compaction. */
	get compacted(): number {
		return this.#compacted;
	}

	get revision(): number {
		return this.states.length - 1;
	}

	couldRead(user: string, revision: number): boolean {
		return this.#readers.has(`${revision} ${user}`);
	}

	#apply(index: number, { kind, body, origin: { slot } }: Command): void {
		const draft = new Draft(this.states.at(-1) ?? new Map(), this.revision + 1, this.leases);
		let response: string | null;
		switch (kind) {
			case COMMAND_KIND.put:
				response = draft.put(PutRequest.decode(body));
				break;
			case COMMAND_KIND.delete_range:
				response = draft.remove(DeleteRangeRequest.decode(body));
				break;
			case COMMAND_KIND.txn:
				response = draft.txn(TxnRequest.decode(body));
				break;
			case COMMAND_KIND.compact:
				response = this.#compact(numberOf(CompactionRequest.decode(body).revision));
				break;
			default:
				for (const keys of this.leases.apply(index, kind, body)) {
					const ending = new Draft(this.states.at(-1) ?? new Map(), this.revision + 1, this.leases);
					ending.drop(keys);
					this.#commit(ending);
				}
				return;
		}
		this.#commit(draft);
		this.commands.push({ index, slot, body: textOf(body), revision: this.revision, mutates: draft.changed.size > 0, response });
	}

	#commit({ changed, keys }: Draft): void {
		if (changed.size > 0) {
			this.states.push(keys);
			this.changes.push([...changed].sort().map((key) => ({ key, kv: keys.get(key) ?? null })));
		}
	}

	#compact(revision: number): string | null {
		if (revision > this.revision || revision <= this.#compacted) {
			return null;
		}
		this.#compacted = revision;
		return 'compacted';
	}
}

class Draft {
	readonly keys: Map<string, Kv>;
	readonly #revision: number;
	readonly #leases: ReplayedLeases;
	readonly changed = new Set<string>();

	constructor(keys: Keys, revision: number, leases: ReplayedLeases) {
		this.keys = new Map(keys);
		this.#revision = revision;
		this.#leases = leases;
	}

	/** Returns null if the lease does not exist. */
	put(request: etcdserverpb.PutRequest.$Properties): string | null {
		const key = textOf(request.key);
		const lease = idOf(request.lease);
		if (!this.#leases.exists(lease)) {
			return null;
		}
		this.#leases.attach(key, lease);
		const former = this.keys.get(key);
		this.keys.set(key, {
			key,
			value: textOf(request.value),
			create: former?.create ?? this.#revision,
			mod: this.#revision,
			version: (former?.version ?? 0) + 1,
		});
		this.changed.add(key);
		return `put ${request.prev_kv === true && former !== undefined ? formatKvs([former]) : ''}`;
	}

	remove(request: etcdserverpb.DeleteRangeRequest.$Properties): string {
		const deleted = select(this.keys, request);
		this.drop(deleted.map(({ key }) => key));
		return `deleted ${deleted.length} ${request.prev_kv === true ? formatKvs(deleted) : ''}`;
	}

	drop(keys: readonly string[]): void {
		for (const key of keys) {
			this.keys.delete(key);
			this.#leases.attach(key, 0n);
			this.changed.add(key);
		}
	}

	txn(request: etcdserverpb.TxnRequest.$Properties): string | null {
		const succeeded = (request.compare ?? []).every((compare) => this.#holds(compare));
		const ops = (succeeded ? request.success : request.failure) ?? [];
		if (ops.some((op) => op.request_put && !this.#leases.exists(idOf(op.request_put.lease)))) {
			return null;
		}
		const results = ops.map((op) => {
			if (op.request_put) {
				return this.put(op.request_put);
			}
			if (op.request_delete_range) {
				return this.remove(op.request_delete_range);
			}
			if (op.request_txn) {
				return this.txn(op.request_txn);
			}
			const kvs = select(this.keys, op.request_range ?? {});
			return `range ${kvs.length} ${formatKvs(kvs)}`;
		});
		return `${succeeded} [${results.join('; ')}]`;
	}

	/** A comparison must hold for every key in its range. An empty range is compared like one missing key. */
	#holds(compare: etcdserverpb.Compare.$Properties): boolean {
		const kvs = select(this.keys, compare);
		return kvs.length === 0 ? holdsFor(undefined, compare) : kvs.every((kv) => holdsFor(kv, compare));
	}
}

function holdsFor(kv: Kv | undefined, compare: etcdserverpb.Compare.$Properties): boolean {
	const target = compare.target ?? 0;
	if (target === 3) {
		return kv !== undefined && kv.value === textOf(compare.value);
	}
	const held = [kv?.version, kv?.create, kv?.mod][target] ?? 0;
	const wanted = numberOf([compare.version, compare.create_revision, compare.mod_revision][target]);
	return compare.result === 1 ? held > wanted : compare.result === 2 ? held < wanted : held === wanted;
}

export function select(keys: Keys, { key, range_end }: KeyRange): Kv[] {
	const lo = textOf(key);
	const hi = textOf(range_end);
	return [...keys.values()].filter((kv) => (hi === '' ? kv.key === lo : kv.key >= lo && kv.key < hi)).sort((a, b) => (a.key < b.key ? -1 : 1));
}

export function formatKvs(kvs: readonly Kv[]): string {
	return kvs.map((kv) => `${kv.key}=${kv.value}@${kv.create}/${kv.mod}/${kv.version}`).join(' ');
}

/** Formats a response that a client received in the same way as the expected responses. */
export function formatResponse(method: 'Put' | 'DeleteRange' | 'Txn' | 'Compact', response: Uint8Array): string {
	switch (method) {
		case 'Put':
			return formatPut(etcdserverpb.PutResponse.decode(response));
		case 'DeleteRange':
			return formatDelete(etcdserverpb.DeleteRangeResponse.decode(response));
		case 'Compact':
			return 'compacted';
		case 'Txn': {
			const { succeeded, responses } = etcdserverpb.TxnResponse.decode(response);
			const results = (responses ?? []).map((op) => {
				if (op.response_put) {
					return formatPut(op.response_put);
				}
				if (op.response_delete_range) {
					return formatDelete(op.response_delete_range);
				}
				const kvs = (op.response_range?.kvs ?? []).map(kvOf);
				return `range ${numberOf(op.response_range?.count)} ${formatKvs(kvs)}`;
			});
			return `${succeeded ?? false} [${results.join('; ')}]`;
		}
	}
}

function formatPut(response: etcdserverpb.PutResponse.$Properties): string {
	return `put ${response.prev_kv ? formatKvs([kvOf(response.prev_kv)]) : ''}`;
}

function formatDelete(response: etcdserverpb.DeleteRangeResponse.$Properties): string {
	return `deleted ${numberOf(response.deleted)} ${formatKvs((response.prev_kvs ?? []).map(kvOf))}`;
}
