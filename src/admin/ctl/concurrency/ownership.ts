/**
 * Acquires a distributed lock or wins an election, using etcd's protocol. Each contender creates a key under a common prefix, and the creator of the
 * oldest key is the owner. Each key is attached to a lease, so a dead process blocks the others for at most one TTL. As in etcdctl, a command fails
 * if it loses its lease while waiting. The client library's Lock, in contrast, rejoins the queue.
 */
import type Long from 'long';
import { anySignal } from '../../../clients/library/any-signal.ts';
import { type mvccpb, etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { EXIT, Failure } from '../command.ts';
import { renewals } from '../keep-alive.ts';
import { prefixRange } from '../kv/range.ts';
import { KV, LEASE } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import { isDeletion, ResumableWatch } from '../resumable-watch.ts';
import type { Session } from '../session.ts';

export interface Ownership {
	readonly key: Buffer;
	/** The revision at which ownership was acquired. */
	readonly revision: Long;
	/** Aborted when the lease is lost. From then on another client may be the owner. */
	readonly lost: AbortSignal;
	/** Revokes the lease, which passes ownership to the next contender. */
	readonly release: () => Promise<void>;
}

export interface AcquireOptions {
	readonly name: string;
	readonly value: string;
	readonly ttlSeconds: number;
}

const { SortOrder, SortTarget } = pb.RangeRequest;

/** Joins the queue and resolves once this client is the owner. */
export async function acquire(session: Session, { name, value, ttlSeconds }: AcquireOptions, stop: AbortSignal): Promise<Ownership> {
	const { message: lease } = await session.call(LEASE.grant, { TTL: longFromNumber(ttlSeconds) });
	const id = lease.ID ?? longFromNumber(0);
	const released = new AbortController();
	const lost = new AbortController();
	void keepAlive(session, id, released.signal).then(() => released.signal.aborted || lost.abort());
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
			throw new Failure(EXIT.error, 'the lease expired while waiting for the lock or election');
		}
		if (stop.aborted) {
			throw new Failure(EXIT.error, 'context canceled');
		}
		if (isDeleted) {
			throw new Failure(EXIT.error, 'the key was deleted while waiting for the lock or election');
		}
		return { key, revision: revision ?? own, lost: lost.signal, release };
	} catch (error) {
		await release().catch(() => {});
		throw error;
	}
}

async function keepAlive(session: Session, id: Long, released: AbortSignal): Promise<void> {
	try {
		for await (const _ of renewals(session, id, released)) {
			// Each renewal extends the lease by one TTL.
		}
	} catch {
		// The lease could not be renewed in time, so it must be considered lost.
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
