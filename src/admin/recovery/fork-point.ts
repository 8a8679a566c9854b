/**
 * Finds the last state that a survivor shares with its former cluster. Once the survivor is the only member, it reuses the revisions after that
 * state, so the backups and the log archive must treat the change as a restore.
 */
import type { RestorePoint } from '../../services/backups/restores/lineage.ts';
import { hasUncertainEntries, type Replayed } from './replay.ts';
import type { Survivor } from './survivor.ts';

/** Entries that are not known to be committed do not count as shared, because the other members may have committed different ones in their place. */
export function forkPointOf({ writtenAt }: Survivor, replayed: Replayed): RestorePoint {
	const { revision } = hasUncertainEntries(replayed) ? replayed.certain : replayed.end;
	return { revision, stateAt: writtenAt?.getTime() ?? null };
}
