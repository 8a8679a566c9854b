/**
 * Detects corrupt members by comparing the keyspace hashes that all members report for one revision. Hashes are comparable only if the compaction
 * revisions match. As in etcd's compaction hash check, the majority is taken to be correct; without a majority the result is inconclusive.
 */
import type { ReadPoint } from '../mvcc/range.ts';

export interface HashResponse {
	/** The member's applied index when it responded. */
	readonly applied: number;
	/** The member's revision when it responded. */
	readonly revision: number;
	readonly compactRevision: number;
	readonly hash: number;
}

export interface MemberHash {
	/** Member ID in hex. */
	readonly id: string;
	readonly response: HashResponse;
}

export interface HashVerdict {
	/** Hex IDs of the members whose hash differs from the majority's, or whose revision is too high for their applied index. */
	readonly corrupt: readonly string[];
	/** True if the hashes differ and none has a majority. */
	readonly isSplit: boolean;
	/** Number of members whose hash was compared, including the local member. */
	readonly compared: number;
	/** Number of compared members that agree with the majority. Without a majority, all of them if several were compared and none differs, or else 0. */
	readonly equal: number;
}

/**
 * `local` must be read after the local store has reached the highest applied index that any member reported. `members` is the cluster size,
 * including members that did not respond.
 */
export function compareHashes(own: MemberHash, local: ReadPoint, others: readonly MemberHash[], members: number): HashVerdict {
	const comparable = [own, ...others.filter(({ response }) => response.compactRevision === own.response.compactRevision)];
	const byHash = new Map<number, string[]>();
	for (const { id, response } of comparable) {
		byHash.set(response.hash, [...(byHash.get(response.hash) ?? []), id]);
	}
	const groups = [...byHash.values()];
	const majority = groups.find((ids) => ids.length > members / 2) ?? null;
	const differing = majority === null ? [] : groups.filter((ids) => ids !== majority).flat();
	// A member that has applied no more entries than the local member cannot have a higher revision.
	const ahead = others
		.filter(({ response }) => response.revision > local.revision || response.compactRevision > local.compactRevision)
		.map(({ id }) => id);
	const agreeing = majority ?? (groups.length === 1 && comparable.length > 1 ? groups.flat() : []);
	const equal = agreeing.filter((id) => !ahead.includes(id)).length;
	const isSplit = groups.length > 1 && majority === null;
	return { corrupt: [...new Set([...differing, ...ahead])], isSplit, compared: comparable.length, equal };
}
