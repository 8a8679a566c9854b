/** Follows the source with a watch on all keys, and proposes its events as history records with their original revisions. */
import { setTimeout as delay } from 'node:timers/promises';
import { EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import { isStaleLogin } from '../../clients/library/rpc-error.ts';
import { type mvccpb, etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { bigintFromLong, longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import { readLatestKeyValue } from '../../state/mvcc/range.ts';
import type { NewRecord } from '../../state/mvcc/record-append.ts';
import { encodeKeyValue } from '../../state/mvcc/stored-key-value.ts';
import { RecordBatches } from './record-batches.ts';
import type { Session } from './session.ts';
import { Diverged } from './source.ts';

/** The watch cannot supply the revisions that the store lacks. */
export class NeedsSnapshot extends Error {}

/** The watch is not read while this much waits to be proposed. */
const BUFFER_BYTES_MAX = 64 * 2 ** 20;
const CHECK_MILLISECONDS = 250;
/** The session ends if the store is behind the source and the watch delivers nothing for this long. */
const SILENCE_MILLISECONDS = 10_000;
const ALL_KEYS = Uint8Array.of(0);

export class Follower {
	/** The source's revision at the last check, minus the store's revision at that time. */
	lag = 0;
	readonly #session: Session;
	readonly #batches: RecordBatches;
	/** The store's revision when the watch began. */
	readonly #start: number;
	#main: number;
	#sub = 0;
	/** The revisions of the events at `#start` are only compared. Within that revision, the last event of each key must match the store. */
	readonly #mismatches = new Set<string>();
	#activeAt = performance.now();
	#proposing: Promise<void> | null = null;

	constructor(session: Session) {
		this.#session = session;
		this.#start = session.local.revision;
		this.#main = this.#start;
		this.#batches = new RecordBatches(this.#start, session);
	}

	/** Ends only with an error. */
	async run(): Promise<void> {
		await this.#checkRevision();
		await new Promise((_, fail) => {
			this.#watch(fail).catch(fail);
			this.#monitor().catch(fail);
		});
	}

	/**
	 * The watch starts at a revision that the store already has. Before 3.4.34 and 3.5.16, a watch from the next revision would silently miss a deletion
	 * if the source was compacted at exactly that revision (etcd-io/etcd#18089).
	 */
	async #watch(fail: (error: unknown) => void): Promise<void> {
		const { source, signal } = this.#session;
		const call = await source.stream('Watch/Watch', signal);
		const create = { key: ALL_KEYS, range_end: ALL_KEYS, start_revision: longFromNumber(this.#start), fragment: true };
		call.write(pb.WatchRequest.encode({ create_request: create }).finish());
		for await (const bytes of call.messages) {
			this.#receive(pb.WatchResponse.decode(bytes));
			this.#proposing ??= this.#proposeAll().catch(fail);
			if (this.#batches.bytes > BUFFER_BYTES_MAX) {
				await this.#proposing;
			}
			this.#activeAt = performance.now();
		}
		throw new Error('etcd ended the watch');
	}

	async #proposeAll(): Promise<void> {
		while (await this.#batches.propose()) {
			this.#activeAt = performance.now();
		}
		this.#proposing = null;
	}

	#receive(response: ReturnType<typeof pb.WatchResponse.decode>): void {
		if (response.compact_revision.toNumber() > 0) {
			throw new NeedsSnapshot(`etcd has compacted its history up to revision ${response.compact_revision.toNumber()}`);
		}
		if (response.canceled) {
			throw new Error(
				`etcd canceled the watch${isStaleLogin(response.cancel_reason) ? ', because the login has expired' : `: ${response.cancel_reason}`}`,
			);
		}
		for (const event of response.events) {
			this.#add(event);
		}
		if (!response.fragment) {
			this.#checkOverlap();
			this.#batches.complete();
		}
	}

	#add({ type, kv: given }: mvccpb.Event.$Properties): void {
		const main = given?.mod_revision?.toNumber() ?? 0;
		const tombstone = Boolean(type);
		const kv = {
			key: given?.key ?? EMPTY_BYTES,
			createRevision: tombstone ? 0 : (given?.create_revision?.toNumber() ?? 0),
			modRevision: tombstone ? 0 : main,
			version: tombstone ? 0 : (given?.version?.toNumber() ?? 0),
			value: given?.value ?? EMPTY_BYTES,
			lease: tombstone ? 0n : bigintFromLong(given?.lease ?? longFromNumber(0)),
		};
		if (main === this.#start && this.#main === this.#start) {
			this.#compare({ main, sub: 0, tombstone, kv });
			return;
		}
		this.#checkOverlap();
		if ((main !== this.#main && main !== this.#main + 1) || kv.key.length === 0) {
			throw new NeedsSnapshot(`etcd's watch went from revision ${this.#main} to ${main}`);
		}
		this.#sub = main === this.#main ? this.#sub + 1 : 0;
		this.#main = main;
		this.#batches.add({ main, sub: this.#sub, tombstone, kv });
	}

	#compare({ tombstone, kv }: NewRecord): void {
		const isEqual = this.#session.local.read((view) => {
			const latest = LATEST.get(view, kv.key);
			return latest === null || latest.tombstone ? tombstone : !tombstone && equalBytes(readLatestKeyValue(view, latest), encodeKeyValue(kv));
		});
		this.#mismatches[isEqual ? 'delete' : 'add'](Buffer.from(kv.key).toString('latin1'));
	}

	#checkOverlap(): void {
		if (this.#mismatches.size > 0) {
			throw new Diverged(`etcd's revision ${this.#start} differs from the one in this store: was etcd restored from a backup?`);
		}
	}

	async #monitor(): Promise<void> {
		for (;;) {
			await delay(CHECK_MILLISECONDS, undefined, { signal: this.#session.signal });
			await this.#checkRevision();
			if (this.lag === 0) {
				this.#activeAt = performance.now();
			} else if (performance.now() - this.#activeAt > SILENCE_MILLISECONDS) {
				throw new Error(`etcd's watch has delivered nothing for ${SILENCE_MILLISECONDS} ms`);
			}
		}
	}

	async #checkRevision(): Promise<void> {
		const { local, source } = this.#session;
		const copied = local.revision;
		const { revision } = await source.head();
		if (revision < copied) {
			throw new Diverged(`etcd is at revision ${revision}, but this store already has revision ${copied}: was etcd restored from a backup?`);
		}
		this.lag = Math.max(0, revision - local.revision);
	}
}
