/** `--force-new-cluster`: makes this member the only one before it starts, and marks the change for the log archive. */

import { FatalError } from '../base/exit-codes.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import type { RestorePoint } from '../services/backups/restores/lineage.ts';
import { FORCED_MARKER, writeRestoreMarker } from '../services/backups/restores/marker.ts';
import type { DataDirectory } from '../storage/data-dir/data-directory.ts';
import { forceNewCluster } from '../storage/data-dir/forced-cluster.ts';
import { forkPointOf } from './recovery/fork-point.ts';
import { replay } from './recovery/replay.ts';
import { surveyDirectory } from './recovery/survivor.ts';

export function becomeOnlyMember({ path, isNew }: DataDirectory, memberId: string, logger: Logger): void {
	const point = isNew ? null : findForkPoint(path, logger);
	const index = forceNewCluster(path, memberId);
	if (index !== null && point !== null) {
		writeRestoreMarker(path, point, FORCED_MARKER);
	}
	logger.log('warn', '--force-new-cluster: this member is now the only member of its cluster; omit the flag at the next start', { index });
}

/** Also returns null if the data cannot be replayed. Startup then decides whether the member can run on it. */
function findForkPoint(directory: string, logger: Logger): RestorePoint | null {
	try {
		const survivor = surveyDirectory(directory);
		return forkPointOf(survivor, replay(survivor, survivor.commit));
	} catch (error) {
		if (!(error instanceof FatalError)) {
			throw error;
		}
		logger.log('warn', '--force-new-cluster: cannot find the last revision, so --at-revision may restore abandoned writes', {
			reason: error.message,
		});
		return null;
	}
}
