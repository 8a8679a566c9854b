/**
 * Finds the revision at which a survivor's history leaves that of its former cluster. Once the survivor is the only member, it reuses the later
 * revisions, so `--at-revision` must not take them from the former cluster's log archive.
 */
import type { RestorePoint } from '../../services/backups/restores/lineage.ts';
import type { Replayed } from './replay.ts';
import type { Survivor } from './survivor.ts';

/**
 * The survivor keeps its whole log and then skips `bump` revisions, so it reuses none of those. Returns null if it abandons no history: a sole voter
 * has every write, and an empty store counts as data loss.
 */
export function forkPointOf({ identity, writtenAt }: Survivor, { end, isEmpty, voterSets }: Replayed, bump = 0): RestorePoint | null {
	const isSoleVoter = voterSets.flat().every((slot) => slot === identity.slot);
	return isSoleVoter || isEmpty ? null : { revision: end.revision + bump, stateAt: writtenAt?.getTime() ?? null };
}
