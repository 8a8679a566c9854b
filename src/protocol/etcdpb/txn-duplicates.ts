/**
 * Implements etcd's check that a txn branch does not change a key twice: a key is put at most once, and no put lies in a deleted range, regardless of
 * order. The two branches of a nested txn may put the same key. A put in a nested txn is checked against the deletes of the enclosing branch,
 * including those of earlier nested txns. A branch's own puts are checked against all txns nested in it.
 *
 * As in etcd, an open-ended delete (a range_end of one zero byte) conflicts with nothing, because etcd's interval for it is empty.
 */
import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { keyText } from '../../base/key-text.ts';
import { type Interval, IntervalSet, isOpenEnd, toInterval } from '../../state/auth/interval-set.ts';
import type { Operation } from '../../state/mvcc/operations.ts';

/** The changes of a branch. Puts are keyed by a string form of the key, because a Map compares strings by content. */
interface Changes {
	readonly puts: Map<string, Uint8Array>;
	/** Checking a put against the deletes is a binary search, so a txn is checked in O(n log n). */
	deletes: IntervalSet;
}

/** Returns 0, or the error code. No key may be empty. */
export function checkDuplicates(branch: readonly Operation[]): number {
	return arePutsInOrder(branch) || collect(branch) !== null ? CODES.ok.code : CODES.duplicate_key.code;
}

/** Fast path for bulk loads: a branch of only puts with ascending keys cannot contain duplicates. */
function arePutsInOrder(branch: readonly Operation[]): boolean {
	let last: Uint8Array = EMPTY_BYTES;
	for (const each of branch) {
		if (each.kind !== 'put' || compareBytes(last, each.key) >= 0) {
			return false;
		}
		last = each.key;
	}
	return true;
}

/** Returns null if a key is changed twice. */
function collect(branch: readonly Operation[]): Changes | null {
	const deletes: Interval[] = [];
	for (const each of branch) {
		if (each.kind === 'delete_range' && !isOpenEnd(each.rangeEnd)) {
			deletes.push(toInterval(each.key, each.rangeEnd));
		}
	}
	const changes: Changes = { puts: new Map(), deletes: new IntervalSet(deletes) };
	for (const each of branch) {
		if (each.kind === 'txn' && !addNested(changes, collect(each.success), collect(each.failure))) {
			return null;
		}
	}
	for (const each of branch) {
		if (each.kind === 'put') {
			const key = keyText(each.key);
			if (isTaken(changes, key, each.key)) {
				return null;
			}
			changes.puts.set(key, each.key);
		}
	}
	return changes;
}

function addNested(changes: Changes, then: Changes | null, otherwise: Changes | null): boolean {
	if (then === null || otherwise === null) {
		return false;
	}
	for (const branch of [then, otherwise]) {
		for (const [text, key] of branch.puts) {
			if (isTaken(changes, text, key)) {
				return false;
			}
		}
	}
	// Check both branches before adding either. Only one of them will run, so they cannot conflict with each other.
	for (const branch of [then, otherwise]) {
		for (const [text, key] of branch.puts) {
			changes.puts.set(text, key);
		}
		changes.deletes = changes.deletes.union(branch.deletes);
	}
	return true;
}

function isTaken(changes: Changes, text: string, key: Uint8Array): boolean {
	return changes.puts.has(text) || changes.deletes.covers(key, EMPTY_BYTES);
}
