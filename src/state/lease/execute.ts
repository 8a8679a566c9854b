/**
 * Executes lease commands: grant, revoke, expire and checkpoint. Every command has the same result or error code on all members. Changes are recorded
 * for the lessor (actors/store/lessor/lessor.ts), which receives them after the current batch of log entries has been applied.
 */
import { CODES } from '../../base/error-codes.ts';
import type { Steps } from '../../base/jobs/steps.ts';
import { LEASES } from '../mvcc/lease-tree.ts';
import { type KeyspaceContext, Mutation } from '../mvcc/mutation.ts';
import { type Refusal, refuse } from '../mvcc/operations.ts';
import { TTL_SECONDS_MAX } from './ttl-bounds.ts';

export type LeaseChange = { readonly kind: 'granted'; readonly id: bigint; readonly ttl: number } | { readonly kind: 'revoked'; readonly id: bigint };

export interface LeaseContext extends KeyspaceContext {
	readonly changes: LeaseChange[];
}

export interface GrantOperation {
	readonly kind: 'lease_grant';
	/** An int64. Never 0 in a valid command, because the API worker generates an ID if the client sends none. */
	readonly id: bigint;
	/** In seconds. */
	readonly ttl: number;
}

export interface GrantResult extends GrantOperation {
	readonly revision: number;
}

export interface RevokeOperation {
	readonly kind: 'lease_revoke';
	readonly id: bigint;
}

export interface RevokeResult {
	readonly kind: 'lease_revoke';
	readonly revision: number;
}

export interface Checkpoint {
	readonly id: bigint;
	/** The remaining TTL in seconds. 0 clears the checkpoint after a renewal. */
	readonly remaining: number;
}

/** All keys of a large lease would not fit in the heap at once. */
const REVOKE_BATCH_KEYS = 1_024;

export function executeGrant({ view, state, changes }: LeaseContext, { id, ttl }: GrantOperation): GrantResult | Refusal {
	if (id === 0n) {
		return refuse(CODES.lease_not_found.code);
	}
	if (ttl > TTL_SECONDS_MAX) {
		return refuse(CODES.lease_ttl_too_large.code);
	}
	if (LEASES.has(view, id)) {
		return refuse(CODES.lease_exists.code);
	}
	const effective = Math.max(1, ttl);
	LEASES.put(view, { id, ttl: effective, remaining: 0 });
	changes.push({ kind: 'granted', id, ttl: effective });
	return { kind: 'lease_grant', revision: state.revision, id, ttl: effective };
}

/** As in etcd, deletes the lease and all its keys atomically: in one revision and in key order, so no reader sees a partial deletion. */
export function* executeRevoke(context: LeaseContext, { id }: RevokeOperation): Steps<RevokeResult | Refusal> {
	const { view, state, changes } = context;
	if (id === 0n || !LEASES.has(view, id)) {
		return refuse(CODES.lease_not_found.code);
	}
	const mutation = new Mutation(context);
	for (let hasMore = true; hasMore;) {
		// Deleting a key detaches it, so each batch starts at the first remaining key.
		const keys = [...LEASES.keysOf(view, id, REVOKE_BATCH_KEYS)];
		mutation.deleteAttached(keys, id);
		hasMore = keys.length === REVOKE_BATCH_KEYS;
		yield;
	}
	LEASES.remove(view, id);
	mutation.finish();
	changes.push({ kind: 'revoked', id });
	return { kind: 'lease_revoke', revision: state.revision };
}

/** Revokes many leases in one command, each in its own revision. Leases that no longer exist are skipped. */
export function* executeExpire(context: LeaseContext, ids: readonly bigint[]): Steps<void> {
	for (const id of ids) {
		yield* executeRevoke(context, { kind: 'lease_revoke', id });
	}
}

export function executeCheckpoint({ view }: LeaseContext, checkpoints: readonly Checkpoint[]): void {
	for (const { id, remaining } of checkpoints) {
		const record = id === 0n ? null : LEASES.get(view, id);
		if (record !== null) {
			const bounded = Math.max(0, Math.min(remaining, record.ttl));
			LEASES.put(view, { ...record, remaining: bounded });
		}
	}
}
