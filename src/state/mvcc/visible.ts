/** Finds the version of a key that is visible at an old revision, by following the pointers between the key's history records (jump-pointers.ts). */
import { assert } from '../../base/assert.ts';
import type { ReadView } from '../../base/engine.ts';
import { missingRecord } from '../../base/store-record.ts';
import { getHeader, revisionKey } from './history.ts';
import { nextJumpsFar } from './jump-pointers.ts';
import type { LatestRecord } from './latest-record.ts';

/** A position in history. */
export interface RevisionPoint {
	readonly main: number;
	readonly sub: number;
}

/** What a read sees: all of `revision`, and the first `changes` records of the next one. Only a read inside a transaction sees such records. */
export interface ReadPosition {
	readonly revision: number;
	readonly changes: number;
}

/**
 * Returns the key's newest record at or below `revision`, or null if the key did not exist at that revision. `revision` may be compacted, but
 * the sweep must not have passed it (isStillReadable). The search reads only records above `revision`. `changes` is as in `ReadPosition`.
 *
 * The search ends because each step moves to an older record. There is no fixed limit, since stored records may lack jump pointers across compactions.
 */
export function findVisible(view: ReadView, latest: LatestRecord, revision: number, changes = 0): RevisionPoint | null {
	const isHidden = (main: number, sub: number): boolean => main > revision && (main > revision + 1 || sub >= changes);
	if (!isHidden(latest.main, latest.sub)) {
		return latest.tombstone ? null : { main: latest.main, sub: latest.sub };
	}
	// The `latest` record has a copy of the first jump pointer, which often saves a lookup.
	const isJumpHidden = isHidden(latest.jumpMain, latest.jumpSub);
	if (!isJumpHidden && jumpsToPreviousPut(latest)) {
		return { main: latest.jumpMain, sub: latest.jumpSub };
	}
	let main = isJumpHidden ? latest.jumpMain : latest.main;
	let sub = isJumpHidden ? latest.jumpSub : latest.sub;
	for (;;) {
		const fromMain = main;
		const fromSub = sub;
		const header = getHeader(view, main, sub);
		if (header === null) {
			throw missingRecord('history', revisionKey(main, sub), `it is above revision ${revision} and a newer version of the key points to it`);
		}
		if (isHidden(header.jumpMain, header.jumpSub)) {
			main = header.jumpMain;
			sub = header.jumpSub;
		} else if (isHidden(header.previousMain, header.previousSub)) {
			main = header.previousMain;
			sub = header.previousSub;
		} else if (header.previousMain === 0 || header.previousIsTombstone) {
			return null;
		} else {
			return { main: header.previousMain, sub: header.previousSub };
		}
		const isOlder = main < fromMain || (main === fromMain && sub < fromSub);
		assert(isOlder, () => `record ${fromMain}.${fromSub} points to ${main}.${sub}, which is not older`);
	}
}

/** True if the jump pointer is known to lead to the record's predecessor, and that is no tombstone. A tombstone has version 0. */
function jumpsToPreviousPut({ version, create, depth, jumpMain }: LatestRecord): boolean {
	return version > 1 && create <= jumpMain && !nextJumpsFar(depth - 1);
}
