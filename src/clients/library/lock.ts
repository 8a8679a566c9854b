/**
 * Distributed locks and leader elections. Each contender creates a key with the prefix `NAME/`, and the oldest key wins. `etcdctl lock`, `etcdctl
 * elect` and etcd's Go client use the same key layout, so they interoperate with this client.
 */

import { must } from '../../base/assert.ts';
import { wait } from './backoff.ts';
import { CompactedError, LeaseLostError } from './errors.ts';
import { feedOf } from './feed.ts';
import type { Value } from './keys.ts';
import { Lease } from './lease.ts';
import { requestOf } from './reading.ts';
import type { ClientPorts, RequestOptions, Requests } from './requests.ts';
import { type Comparison, type GetOperation, type PutOperation, resultOf, txnFrom } from './transaction.ts';
import type { Transport } from './transport.ts';
import { bytesOf, numberOf, type RangeRequest } from './wire.ts';

export interface LockOptions {
	/** The TTL of the lock's lease. If the holder crashes, the lock is released after about this long. Default: 10. */
	readonly ttlSeconds?: number;
	/** Cancels the wait for the lock. The call then rejects with the signal's reason. */
	readonly signal?: AbortSignal;
}

const TTL_SECONDS = 10;
/** A lock that is held for less time than this opens no watch on its key. */
const WATCH_AFTER_MILLISECONDS = 100;
const REWATCH_MILLISECONDS = 1_000;

export class Lock implements AsyncDisposable {
	readonly name: string;
	readonly key: string;
	/** The fencing token, which is greater than that of every earlier holder. */
	readonly number: number;
	/** Aborts as soon as the lock may have been lost. It does not abort when you release the lock. */
	readonly signal: AbortSignal;
	/** A transaction comparison that is true only while you hold the lock. */
	readonly held: Comparison;
	protected readonly lease: Lease;

	constructor(name: string, lease: Lease, ownership: Ownership) {
		this.name = name;
		this.key = keyOf(name, lease);
		this.number = ownership.number;
		this.signal = lease.signal;
		this.held = { key: this.key, createRevision: ownership.created };
		this.lease = lease;
	}

	/** Releases the lock to the next waiter. */
	async release(): Promise<void> {
		await this.lease.revoke();
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.release();
	}
}

/** Held by the winner of an election. It is a lock with a value that observers can read. Call `release` to resign. */
export class Leadership extends Lock {
	readonly #requests: Requests;

	constructor(name: string, lease: Lease, ownership: Ownership, requests: Requests) {
		super(name, lease, ownership);
		this.#requests = requests;
	}

	/** Updates the leader's value without a new election. */
	async proclaim(value: Value): Promise<void> {
		const request = txnFrom({ compare: [this.held], success: [{ put: this.key, value, lease: this.lease }] });
		// A retry is safe because no other client writes this key.
		if (!resultOf(await this.#requests.repeatable('KV/Txn', request)).succeeded) {
			throw new LeaseLostError(`${this.key} no longer exists: another client may now be the leader of ${this.name}`);
		}
	}
}

interface Ownership {
	readonly number: number;
	readonly created: number;
}

export interface Acquired {
	readonly lease: Lease;
	readonly ownership: Ownership;
}

interface Contender {
	readonly name: string;
	readonly value: Value;
	readonly options: LockOptions;
}

/** Waits indefinitely for the lock, even while no member is reachable. */
export async function acquire(ports: ClientPorts, contender: Contender): Promise<Acquired> {
	return must(await contend(ports, { ...contender, shouldWait: true }), 'the lock after waiting for it');
}

/** Returns null if another client holds the lock. */
export function tryAcquire(ports: ClientPorts, contender: Contender): Promise<Acquired | null> {
	return contend(ports, { ...contender, shouldWait: false });
}

async function contend(
	ports: ClientPorts,
	{ name, value, options, shouldWait }: Contender & { readonly shouldWait: boolean },
): Promise<Acquired | null> {
	const { ttlSeconds = TTL_SECONDS, signal } = { ...options };
	if (name === '') {
		throw new TypeError('name must not be empty');
	}
	for (;;) {
		const span = ports.scope.begin(signal);
		let lease: Lease | null = null;
		try {
			const limits = shouldWait ? { signal: span.signal, timeoutMs: Number.POSITIVE_INFINITY } : { signal: span.signal };
			lease = await Lease.grant(ports, ttlSeconds, limits);
			lease.signal.addEventListener('abort', () => span.end());
			const ownership = await waitForOwnership(ports, { name, value, lease, options: limits, shouldWait });
			if (ownership !== null) {
				const key = keyOf(name, lease);
				Lease.loseWhen(lease, (signal) => untilKeyIsGone(ports, key, signal).then(() => `its key ${key} was deleted`));
				return { lease, ownership };
			}
			await lease.revoke();
			return null;
		} catch (error) {
			// The lease was lost before the lock was acquired, so it is safe to queue again with a new lease.
			if (lease?.signal.aborted && !signal?.aborted && !ports.scope.isClosed) {
				continue;
			}
			void lease?.revoke().catch(() => {});
			throw error;
		} finally {
			span.end();
		}
	}
}

interface Wait {
	readonly name: string;
	readonly value: Value;
	readonly lease: Lease;
	readonly options: RequestOptions & { readonly signal: AbortSignal };
	readonly shouldWait: boolean;
}

async function waitForOwnership({ requests, transport }: ClientPorts, { name, value, lease, options, shouldWait }: Wait): Promise<Ownership | null> {
	const key = keyOf(name, lease);
	const first = { get: { prefix: `${name}/` }, order: 'createRevision', limit: 1, keysOnly: true } as const;
	const queue = txnFrom({
		compare: [{ key, createRevision: 0 }],
		success: [{ put: key, value, lease }, first],
		// The key already exists if an earlier attempt succeeded but its response was lost.
		failure: [{ get: key, keysOnly: true }, first],
	});
	const queued = resultOf<readonly [PutOperation, GetOperation], readonly [GetOperation, GetOperation]>(
		await requests.repeatable('KV/Txn', queue, options),
	);
	const created = queued.succeeded ? queued.revision : (queued.results[0].entries[0]?.createRevision ?? 0);
	if (queued.results[1].entries[0]?.key === key) {
		return { number: queued.revision, created };
	}
	while (shouldWait) {
		const { before, revision } = await findPredecessor(requests, { name, key, created }, options);
		if (before === null) {
			return { number: revision, created };
		}
		await untilDeleted(transport, before, revision, options.signal);
	}
	return null;
}

/** Finds the key just ahead of `key` in the queue. Each waiter watches only its predecessor, so a release wakes only one waiter. */
async function findPredecessor(
	requests: Requests,
	{ name, key, created }: { readonly name: string; readonly key: string; readonly created: number },
	options: RequestOptions,
): Promise<{ readonly before: Uint8Array | null; readonly revision: number }> {
	const newestFirst = requestOf({ prefix: `${name}/` }, { order: 'createRevision', descending: true, keysOnly: true });
	const before: RangeRequest = { ...newestFirst, max_create_revision: created - 1, limit: 1 };
	const response = await requests.repeatable(
		'KV/Txn',
		{ compare: [], success: [{ request_range: before }, { request_range: requestOf(key, { keysOnly: true }) }], failure: [] },
		options,
	);
	const [others, own] = response.responses ?? [];
	if ((own?.response_range?.kvs ?? []).length === 0) {
		throw new LeaseLostError(`${key} was deleted while waiting for the lock`);
	}
	const next = others?.response_range?.kvs?.[0];
	return { before: next === undefined ? null : bytesOf(next.key), revision: numberOf(response.header?.revision) };
}

/** Resolves once the key no longer exists, or `signal` aborts. A deleted key passes the lock on, although its lease is still renewed. */
async function untilKeyIsGone({ requests, transport }: ClientPorts, key: string, signal: AbortSignal): Promise<void> {
	for (let pause = WATCH_AFTER_MILLISECONDS; !signal.aborted; ) {
		try {
			await wait(pause, signal);
			const request = requestOf(key, { keysOnly: true });
			const { kvs, header } = await requests.repeatable('KV/Range', request, { signal });
			const entry = kvs?.[0];
			if (entry === undefined) {
				return;
			}
			await untilDeleted(transport, bytesOf(entry.key), numberOf(header?.revision), signal);
			pause = 0;
		} catch {
			// An error does not show that the key is gone. If the cluster is unreachable, the lease's own deadline applies.
			pause = REWATCH_MILLISECONDS;
		}
	}
}

async function untilDeleted(transport: Transport, key: Uint8Array, revision: number, signal: AbortSignal): Promise<void> {
	try {
		const settings = { from: revision + 1, followsRead: true, without: 'put', previous: false, firstMs: Number.POSITIVE_INFINITY } as const;
		for await (const { changes } of feedOf(transport, { range: { key }, ...settings, signal })) {
			if (changes.length > 0) {
				return;
			}
		}
	} catch (error) {
		// The deletion may have been compacted, so return and let the caller check the queue again.
		if (!(error instanceof CompactedError)) {
			throw error;
		}
	}
	signal.throwIfAborted();
}

function keyOf(name: string, lease: Lease): string {
	return `${name}/${lease.id.toString(16)}`;
}
