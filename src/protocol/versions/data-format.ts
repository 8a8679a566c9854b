/** Decides which data format a member writes. Format 2 has compressed values. Earlier releases cannot open it, or install a snapshot of it. */
import type { ReadView } from '../../base/engine.ts';
import { clusterVersions } from '../../state/members/versions.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';

/** `hold`: new values are not compressed, and stored values stay as they are. */
export type FormatGoal = 'compress' | 'hold' | 'decompress';

export const COMPRESSION_VERSION = 4;

export function formatGoalOf(view: ReadView): FormatGoal {
	const { cluster, members, downgradeTarget } = clusterVersions(view);
	const older = members.filter(({ version }) => version !== null && version < COMPRESSION_VERSION).length;
	// Decompression multiplies the size of the store, so one member that was started with an earlier release by mistake must not cause it.
	if ((downgradeTarget !== null && downgradeTarget < COMPRESSION_VERSION) || 2 * older > members.length) {
		return 'decompress';
	}
	// A member that was added but has not started lowers the cluster version. That does not matter if the store already has format 2.
	return cluster >= COMPRESSION_VERSION || (older === 0 && readStoreState(view).compressedRecords > 0) ? 'compress' : 'hold';
}
