/**
 * Applies the log entries that add a mark. A term's mark is the payload of the leader's no-op entry, which precedes every write of that term. A mark
 * that was proposed later could follow client writes, and would hide that the member's disk was reverted.
 */
import { concatBytes } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import { crc32c } from '../../base/crc32c.ts';
import type { WriteView } from '../../base/engine.ts';
import { decodeJson, encodeJson } from '../../base/json.ts';
import { orNull } from '../../base/reason.ts';
import { list } from '../members/table.ts';
import type { StoreState } from '../mvcc/store-state.ts';
import { jump } from './ending.ts';
import { appendMark, clearHistory, isMixed, type MarkReason, readEpoch, readNextMark } from './marks.ts';

/** The payload of a no-op entry. */
export interface TermMarkBody {
	readonly id: string;
	/** The leader's wall clock. */
	readonly unixMilliseconds: number;
}

/** Body of COMMAND_KIND.mark. */
export interface MarkBody {
	readonly id: string;
	readonly reason: 'backup' | 'operator';
}

export const encodeTermMark = encodeJson<TermMarkBody>;
export const encodeMark = encodeJson<MarkBody>;

/** Applies a no-op entry. Those of earlier releases and of etcd are empty. Returns false if the revision had to jump despite a wrong clock. */
export function beginTerm(view: WriteView, state: StoreState, payload: Uint8Array): boolean {
	const body = orNull(() => decodeJson<TermMarkBody>(payload));
	if (body === null) {
		return true;
	}
	const isClockPlausible = !state.isJumpPending || jump(view, state, body.unixMilliseconds);
	addMark(view, state, body.id, 'term');
	return isClockPlausible;
}

/** Does nothing in a mixed cluster. The first mark of a history, and the first after its end, take their reason from the state instead. */
export function addMark(view: WriteView, state: StoreState, id: string, given: MarkReason): void {
	if (isMixed(view)) {
		return;
	}
	const isNewCluster = state.appliedIndex === 1 && state.revision === 1;
	const usual = readEpoch(view) !== null ? given : isNewCluster ? 'founding' : 'upgrade';
	const { reason = usual, index = state.appliedIndex, revision = state.revision } = readNextMark(view) ?? {};
	appendMark(view, { id, reason, index, revision, skipped: state.revision - revision });
}

/**
 * Applies an entry that changed the members or their versions in a mixed cluster. A member that ran the earlier release still has its old marks, so
 * all members start over. The entry has no mark ID. One is derived from its payload, which has the proposer's random boot ID, and from the members.
 */
export function restartHistory(view: WriteView, state: StoreState, payload: Uint8Array): void {
	if (state.isJumpPending) {
		// A forced member has already cleared its marks, and awaits the restore mark.
		return;
	}
	const source = concatBytes([payload, encodeJson([state.appliedIndex, ...list(view).map(({ id }) => id)])]);
	const id = [crc32(source), crc32c(source)].map((half) => half.toString(16).padStart(8, '0')).join('');
	clearHistory(view);
	addMark(view, state, id, 'upgrade');
}
