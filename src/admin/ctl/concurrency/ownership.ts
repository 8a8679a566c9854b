/**
 * Acquires a distributed lock or wins an election, using etcd's protocol. Each contender creates a key under a common prefix, and the creator of the
 * oldest key is the owner. Each key is attached to a lease, so a dead process blocks the others for at most one TTL. As in etcdctl, a command fails
 * if it loses its lease while waiting. The client library's Lock, in contrast, rejoins the queue.
 */
import type Long from 'long';
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import { reasonOf } from '../../../base/reason.ts';
import { timerBound } from '../../../base/timer-bound.ts';
import { anySignal } from '../../../clients/library/any-signal.ts';
import { wait } from '../../../clients/library/backoff.ts';
import { type mvccpb, etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { EXIT, Failure } from '../command.ts';
import { renew } from '../keep-alive.ts';
import { prefixRange } from '../kv/range.ts';
import { KV, LEASE } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import { isDeletion, ResumableWatch } from '../resumable-watch.ts';
import type { Session } from '../session.ts';

export interface Ownership {
	readonly key: Buffer;
	/** The revision at which ownership was acquired. */
	readonly revision: Long;
	/** The TTL that the server granted. */
	readonly ttlMs: number;
	/** Aborted when the key is deleted, or a fifth of the TTL before the lease may expire. The reason is a text. */
	readonly lost: AbortSignal;
	/** Revokes the lease, which passes ownership to the next contender. */
	readonly release: () => Promise<void>;
}

export interface AcquireOptions {
	readonly name: string;
	readonly value: string;
	readonly ttlSeconds: number;
}

interface GrantedLease {
	readonly id: Long;
	readonly ttlMs: number;
	/** The time of the request, on the performance.now() clock. */
	readonly sentAt: number;
}

const { SortOrder, SortTarget } = pb.RangeRequest;
/** Fractions of the TTL. The time after LOST_AFTER is left for the owner to stop. */
const RENEW_AFTER = 1 / 5;
const LOST_AFTER = 4 / 5;
const RETRY_MILLISECONDS = 100;
const ATTEMPT_MILLISECONDS_MIN = 1_000;
const REWATCH_MILLISECONDS = 1_000;

/** Joins the queue and resolves once this client is the owner. */
export async function acquire(session: Session, { name, value, ttlSeconds }: AcquireOptions, stop: AbortSignal): Promise<Ownership> {
	const lease = await grant(session, ttlSeconds);
	const { id, ttlMs } = lease;
	const released = new AbortController();
	const lost = new AbortController();
	const ended = anySignal([released.signal, lost.signal]);
	const lose = (why: string): void => void (ended.aborted || lost.abort(why));
	void keepAlive(session, lease, ended, lose);
	const release = async (): Promise<void> => {
		released.abort();
		await session.call(LEASE.revoke, { ID: id });
	};
	try {
		const key = rawBytes(`${name}/${hexFromLong(id)}`);
		const { message: put } = await session.call(KV.put, { key, value: rawBytes(value), lease: id });
		const own = put.header?.revision ?? longFromNumber(0);
		const either = anySignal([stop, lost.signal]);
		const revision = await waitForPredecessors(session, name, own, either);
		// Check that our own key still exists. If the older keys vanished because the cluster was restored from a backup, ours is gone too.
		const mayBeDeleted = !either.aborted && revision?.greaterThan(own) === true;
		const isDeleted = mayBeDeleted && ((await session.call(KV.range, { key })).message.kvs ?? []).length === 0;
		if (lost.signal.aborted) {
			throw new Failure(EXIT.error, `the place in the queue of ${name} was lost: ${lost.signal.reason}`);
		}
		if (stop.aborted) {
			throw new Failure(EXIT.error, 'context canceled');
		}
		if (isDeleted) {
			throw new Failure(EXIT.error, 'the key was deleted while waiting for the lock or election');
		}
		void untilDeleted(session, key, revision ?? own, ended).then(() => lose('its key was deleted'));
		return { key, revision: revision ?? own, ttlMs, lost: lost.signal, release };
	} catch (error) {
		await release().catch(() => {});
		throw error;
	}
}

async function grant(session: Session, ttlSeconds: number): Promise<GrantedLease> {
	const sentAt = performance.now();
	const { message } = await session.call(LEASE.grant, { TTL: longFromNumber(ttlSeconds) });
	const lease = { id: message.ID ?? longFromNumber(0), ttlMs: Number(message.TTL ?? 0) * MILLISECONDS_PER_SECOND, sentAt };
	const now = performance.now();
	if (now - sentAt < lease.ttlMs * RENEW_AFTER) {
		return lease;
	}
	// The call has waited for a password or a server, so it does not show when the TTL began. If the lease has expired, the put of the key fails.
	return renew(session, lease.id).then(() => ({ ...lease, sentAt: now }));
}

/** Renews the lease until `ended` aborts. Retries after any error, because the lease is safe until its deadline. */
async function keepAlive(session: Session, { id, ttlMs, sentAt }: GrantedLease, ended: AbortSignal, lose: (why: string) => void): Promise<void> {
	let problem = 'no response';
	let deadline = 0;
	let timer: NodeJS.Timeout | undefined;
	// The server starts the TTL no earlier than the request was sent.
	const extendFrom = (time: number): void => {
		deadline = time + ttlMs * LOST_AFTER;
		clearTimeout(timer);
		timer = setTimeout(() => lose(`its lease could not be renewed in time (${problem})`), timerBound(deadline - performance.now())).unref();
	};
	const hasOthers = (await session.endpoints()).length > 1;
	let renewedAt = sentAt;
	extendFrom(sentAt);
	while (!ended.aborted) {
		await wait(timerBound(Math.max(RETRY_MILLISECONDS, renewedAt + ttlMs * RENEW_AFTER - performance.now())), ended).catch(() => {});
		const now = performance.now();
		// A hung member must leave time to try the next one.
		const timeoutMs = Math.max(ATTEMPT_MILLISECONDS_MIN, (deadline - now) / (hasOthers ? 3 : 1));
		try {
			ended.throwIfAborted();
			const { message } = await renew(session, id, timerBound(timeoutMs));
			if (Number(message.TTL ?? 0) <= 0) {
				lose('its lease has expired or was revoked');
			}
			renewedAt = now;
			extendFrom(now);
		} catch (error) {
			problem = reasonOf(error);
		}
	}
	clearTimeout(timer);
}

/** Resolves once the key no longer exists, or `signal` aborts. The key existed at `revision`. */
async function untilDeleted(session: Session, key: Buffer, revision: Long, signal: AbortSignal): Promise<void> {
	let from = revision.add(1);
	while (!signal.aborted) {
		// The watch also ends after a compaction or a restore, so only a read decides.
		await waitForEvent(session, { key, from }, { signal, until: isDeletion }).catch(() => {});
		const read = signal.aborted ? null : await session.call(KV.range, { key }).catch(() => null);
		if (read !== null && (read.message.kvs ?? []).length === 0) {
			return;
		}
		from = read?.message.header?.revision?.add(1) ?? from;
		await wait(REWATCH_MILLISECONDS, signal).catch(() => {});
	}
}

/** Waits until no older key is left and returns that revision, or null if aborted. Watches only the preceding key, to avoid a thundering herd. */
async function waitForPredecessors(session: Session, name: string, own: Long, signal: AbortSignal): Promise<Long | null> {
	const { key, end } = prefixRange(`${name}/`);
	while (!signal.aborted) {
		const { message } = await session.call(KV.range, {
			key,
			range_end: end,
			limit: longFromNumber(1),
			sort_order: SortOrder.DESCEND,
			sort_target: SortTarget.CREATE,
			max_create_revision: own.sub(1),
		});
		const revision = message.header?.revision ?? own;
		const predecessor = message.kvs?.[0];
		if (predecessor === undefined) {
			return revision;
		}
		await waitForEvent(session, { key: predecessor.key ?? key, from: revision.add(1) }, { signal, until: isDeletion });
	}
	return null;
}

/** Resolves at the first event that satisfies `until`, or when the watch ends. `from` is the revision of the caller's read plus 1. */
export async function waitForEvent(
	session: Session,
	{ key, end, from }: { readonly key: Uint8Array; readonly end?: Uint8Array; readonly from: Long },
	{ signal, until }: { readonly signal: AbortSignal; readonly until: (event: mvccpb.Event.$Properties) => boolean },
): Promise<void> {
	if (signal.aborted) {
		return;
	}
	const watch = new ResumableWatch(session, { key, range_end: end ?? new Uint8Array(), start_revision: from, followsRead: true });
	const stop = (): void => watch.end();
	signal.addEventListener('abort', stop, { once: true });
	try {
		for await (const { message } of watch.responses()) {
			if (message.events?.some(until)) {
				return;
			}
		}
	} finally {
		signal.removeEventListener('abort', stop);
		stop();
	}
}
