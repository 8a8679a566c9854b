/**
 * The wait queue of an etcd 0.4 lock: the keys in /_etcd/mod/lock/<name>, each named after the index at which it was created. The key with the lowest
 * index holds the lock. These are ordinary v2 keys, which are read and written through the API worker.
 */

import { assert } from '../../../base/assert.ts';
import { concatBytes, equalBytes } from '../../../base/bytes.ts';
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import type { ReadView } from '../../../base/engine.ts';
import { COMMAND_KIND } from '../../../protocol/command.ts';
import { forCall, type ProposalDone } from '../../../protocol/interfaces/proposal-done.ts';
import type { V2Failure } from '../../../state/v2/event.ts';
import { childrenOf, readState, walk } from '../../../state/v2/nodes.ts';
import { splitPath } from '../../../state/v2/path.ts';
import { NODE_KIND } from '../../../state/v2/record.ts';
import { encodeV2Request, V2_DEFAULTS, V2_OPERATION, type V2Request } from '../../../state/v2/request-codec.ts';
import { decodeV2Response, type V2Response } from '../../../state/v2/response-codec.ts';
import type { V2Writer } from '../quota-share.ts';

const ROOT = '/_etcd/mod/lock';
const NAME_DIGITS = 20;

export interface LockEntry {
	/** The lock index, which is greater than that of every earlier holder. */
	readonly index: number;
	readonly path: Uint8Array;
	readonly value: Uint8Array;
}

export interface QueueView {
	/** The v2 index at the time of the read. */
	readonly index: number;
	/** The first entry holds the lock. */
	readonly entries: readonly LockEntry[];
}

/** `code` is from base/error-codes.ts. If it is 0, `response` is the v2 store's response, which may itself be an error. */
export type ChangeCallback = ((code: number, response: V2Response | null) => void) & Pick<ProposalDone, 'clientCall'>;

export class LockQueue {
	readonly #writer: V2Writer;
	readonly #directory: Uint8Array;
	readonly #user: Uint8Array;

	/** `name` is a byte string (JS characters 0 to 255). Keys are changed on behalf of `user`. */
	constructor(writer: V2Writer, name: string, user: Uint8Array) {
		assert(name !== '', 'lock name is empty');
		this.#writer = writer;
		this.#directory = directoryOf(name);
		this.#user = user;
	}

	/** Reads the queue from the local store. Returns a failure if the lock's directory does not exist. */
	read(): QueueView | V2Failure {
		return this.#writer.reader.read((view) => this.#readFrom(view));
	}

	pathOf(index: number): Uint8Array {
		return concatBytes([this.#directory, Buffer.from(`/${String(index).padStart(NAME_DIGITS, '0')}`, 'latin1')]);
	}

	join(value: Uint8Array, ttlSeconds: number, done: ChangeCallback): void {
		this.#propose({ operation: V2_OPERATION.create_in_order, path: this.#directory, value, ...timesOf(ttlSeconds) }, done);
	}

	/** Resets an entry's TTL without notifying watchers. */
	refresh(path: Uint8Array, ttlSeconds: number, done: ChangeCallback): void {
		this.#propose({ operation: V2_OPERATION.update, path, refresh: true, ...timesOf(ttlSeconds) }, done);
	}

	/** Resets an entry's TTL and replaces its value. */
	rewrite(path: Uint8Array, value: Uint8Array, ttlSeconds: number, done: ChangeCallback): void {
		this.#propose({ operation: V2_OPERATION.update, path, value, ...timesOf(ttlSeconds) }, done);
	}

	/** Deletes an entry if it is unchanged since `modifiedIndex`. If `modifiedIndex` is 0, the delete is unconditional. */
	leave(path: Uint8Array, modifiedIndex: number, done: ChangeCallback): void {
		const operation = modifiedIndex === 0 ? V2_OPERATION.delete : V2_OPERATION.compare_and_delete;
		this.#propose({ operation, path, prevIndex: BigInt(modifiedIndex), ...timesOf(0) }, done);
	}

	#readFrom(view: ReadView): QueueView | V2Failure {
		const { index } = readState(view);
		const found = walk(view, splitPath(this.#directory), index);
		if (!found.ok) {
			return found;
		}
		const entries: LockEntry[] = [];
		// Skip subdirectories, because locks may be nested, such as /a and /a/b.
		for (const { name, node } of found.node.kind === NODE_KIND.directory ? childrenOf(view, found.node) : []) {
			const text = Buffer.from(name).toString('latin1');
			if (node.kind === NODE_KIND.file && /^[0-9]{20}$/.test(text)) {
				entries.push({ index: Number(text), path: this.pathOf(Number(text)), value: node.value });
			}
		}
		return { index, entries };
	}

	#propose(request: Pick<V2Request, 'operation' | 'path' | 'now' | 'expiration'> & Partial<V2Request>, done: ChangeCallback): void {
		const decode: ProposalDone = (code, response) => done(code, code === 0 ? decodeV2Response(response) : null);
		this.#writer.propose(COMMAND_KIND.v2, encodeV2Request({ ...V2_DEFAULTS, ...request, user: this.#user }), forCall(done.clientCall, decode));
	}
}

/** Returns the directory that holds a lock's queue. */
export function directoryOf(name: string): Uint8Array {
	return Buffer.from(`${ROOT}/${name}`, 'latin1');
}

export function findByValue(queue: QueueView, value: Uint8Array): LockEntry | null {
	return queue.entries.find((entry) => equalBytes(entry.value, value)) ?? null;
}

/** A TTL of 0 means no expiry. */
function timesOf(ttlSeconds: number): Pick<V2Request, 'now' | 'expiration'> {
	const now = Date.now();
	return { now, expiration: ttlSeconds === 0 ? 0 : now + ttlSeconds * MILLISECONDS_PER_SECOND };
}
