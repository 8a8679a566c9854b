/** Limits what `bench` leaves in a cluster: a lease removes its keys, and a budget keeps their history away from the quota. */
import type Long from 'long';
import { CODES } from '../../../base/error-codes.ts';
import { showBytes } from '../../../base/text/quantities.ts';
import { RpcError } from '../../../clients/library/rpc-error.ts';
import { longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { EXIT, Failure } from '../command.ts';
import { LEASE } from '../methods.ts';
import { type Session, textOfError } from '../session.ts';
import { renew } from '../session-transport.ts';
import { accessHint, callOnce, type MemberState } from './members.ts';
import type { Options } from './options.ts';

export const TTL_SECONDS = 30;
const RENEWAL_MILLISECONDS = 5_000;
const QUOTA_SHARE_MAX = 0.05;
const FULLNESS_MAX = 0.9;
const HISTORY_BYTES_MAX = 256 * 2 ** 20;
/** The budget if the size of the store is unknown. It fits a default run on seven members. */
export const BLIND_HISTORY_BYTES_MAX = 4 * 2 ** 20;
/** The default of etcd and quorate. */
const DEFAULT_QUOTA_BYTES = 2 * 2 ** 30;
const REVISION_OVERHEAD_BYTES = 100;
/** A B+ tree leaves its pages half empty in the worst case. */
const PAGE_FACTOR = 2;

/** Estimates by how much the puts make each store grow, until the next compaction. */
export function historyBytes(puts: number, { prefix, valueBytes }: Pick<Options, 'prefix' | 'valueBytes'>): number {
	return puts * PAGE_FACTOR * (Buffer.byteLength(prefix) + valueBytes + REVISION_OVERHEAD_BYTES);
}

/** Returns why the run must not write `next` more bytes of history, or null if it may. `states` must be current, because other clients write too. */
export function quotaObstacle(states: readonly MemberState[], { written, next }: { readonly written: number; readonly next: number }): string | null {
	const stores = states.flatMap(({ storeBytes: used, quotaBytes }) => (used === null ? [] : [{ used, quota: quotaBytes ?? DEFAULT_QUOTA_BYTES }]));
	// A negative quota is disabled.
	const limited = stores.filter(({ quota }) => quota > 0);
	const full = limited.find(({ used, quota }) => used + next > FULLNESS_MAX * quota);
	if (full !== undefined) {
		const store = `a store that uses ${showBytes(full.used)} of its quota of ${showBytes(full.quota)}`;
		return `${showBytes(next)} of history would leave ${store} more than ${100 * FULLNESS_MAX} % full`;
	}
	const shares = limited.map(({ quota }) => Math.floor(QUOTA_SHARE_MAX * quota));
	const budget = Math.min(stores.length === 0 ? BLIND_HISTORY_BYTES_MAX : HISTORY_BYTES_MAX, ...shares);
	return written + next > budget ? `the run would write ${showBytes(written + next)} of history, and its limit is ${showBytes(budget)}` : null;
}

/** Tries the next member only if the grant certainly had no effect. A lease whose response was lost has no keys, and expires. */
export async function grantLease(sessions: readonly Session[]): Promise<Long> {
	let failure: unknown = new Error('no member was reached');
	for (const session of sessions) {
		try {
			return (await callOnce(session, LEASE.grant, { TTL: longFromNumber(TTL_SECONDS) })).ID ?? longFromNumber(0);
		} catch (error) {
			failure = error;
			if (!(error instanceof RpcError) || error.outcome === 'unknown') {
				break;
			}
		}
	}
	throw new Failure(EXIT.error, `cannot create a lease, so nothing was written: ${textOfError(failure)}${accessHint(failure)}`);
}

/** Renews the lease at all members, because the measured requests need not include renewals. Returns a function that stops the renewals. */
export function keepLease(sessions: readonly Session[], id: Long, onGone: () => void): () => void {
	let isKept = true;
	const timer = setInterval(() => {
		for (const session of sessions) {
			renew(session, id, RENEWAL_MILLISECONDS).then(
				({ message }) => (isKept && Number(message.TTL ?? 0) <= 0 ? onGone() : null),
				// Another member or a later attempt may succeed.
				() => null,
			);
		}
	}, RENEWAL_MILLISECONDS);
	return () => {
		isKept = false;
		clearInterval(timer);
	};
}

/** Deletes the keys. It sends the request to all members, because any of them may be down. Returns false if none confirms it. */
export function revokeLease(sessions: readonly Session[], id: Long): Promise<boolean> {
	const revoke = (session: Session): Promise<unknown> =>
		callOnce(session, LEASE.revoke, { ID: id }).catch((error: unknown) => (isLeaseGone(error) ? null : Promise.reject(error)));
	return Promise.any(sessions.map(revoke)).then(
		() => true,
		() => false,
	);
}

export function isLeaseGone(error: unknown): boolean {
	return error instanceof RpcError && error.message === CODES.lease_not_found.text;
}
