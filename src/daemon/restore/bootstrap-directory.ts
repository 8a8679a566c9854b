/**
 * Creates the data directory of a founding member from a snapshot or a point-in-time restore. The identity file (member and cluster IDs) is written
 * last. A member refuses to start on a directory that has data but no identity, so an incomplete import is never served.
 */

import { FatalError } from '../../base/exit-codes.ts';
import type { Config } from '../../config/config.ts';
import { SILENT } from '../../protocol/interfaces/logger.ts';
import { bootstrapCluster } from '../../runtime/cluster-bootstrap.ts';
import type { BootstrapBody } from '../../state/members/commands.ts';
import { describeRestoredState, type ImportedState } from '../../state/members/restored-state.ts';
import { type DataDirectory, openDataDirectory } from '../../storage/data-dir/data-directory.ts';
import { removePartialData } from '../../storage/data-dir/partial-data.ts';
import { noteRestoreInBarrier } from '../../storage/data-dir/restore-guard.ts';
import { writeLine } from '../fatal-exit.ts';
import { checkOwnPeerUrls } from '../preflight/own-peer-urls.ts';

/** `fill` creates the log and the store. If it fails, its files are removed so that a retry can succeed. `stateOf` describes the imported data. */
export async function bootstrapDirectory<T>(
	config: Config,
	stateOf: (filled: T) => ImportedState,
	fill: (dataDirectory: string, founding: BootstrapBody) => T | Promise<T>,
): Promise<T> {
	const { name, initialClusterToken, dataDir, walDir } = config;
	await checkOwnPeerUrls(config);
	const directory = await openDataDirectory({ path: dataDir, name, takesOver: false, walDir });
	try {
		if (directory.identity !== null) {
			throw new FatalError('data_dir_unusable', `--data-dir=${dataDir}: must be empty, but belongs to the member "${directory.identity.name}"`);
		}
		const { memberId, clusterId, slot, body } = bootstrapCluster(config);
		let filled: T;
		try {
			filled = await fill(directory.path, body);
		} catch (error) {
			removePartialData(directory.path);
			throw error;
		}
		const restoredState = describeRestoredState(stateOf(filled));
		directory.writeIdentity({ memberId, clusterId, name, initialClusterToken, slot, restoredState });
		noteRestoreInBarrier(directory.path, restoredState);
		await placeWal(directory);
		return filled;
	} finally {
		await directory.close();
	}
}

/** The import is complete at this point, so a failure is only a warning. The member repeats the move when it starts. */
async function placeWal(directory: DataDirectory): Promise<void> {
	try {
		await directory.placeWal(SILENT);
	} catch (error) {
		if (!(error instanceof FatalError)) {
			throw error;
		}
		writeLine(`quorate: warning: the data was imported, and the member moves its WAL when it starts: ${error.message}`);
	}
}

/** Returns the flags with which a member finds the data. */
export function directoryFlags({ dataDir, walDir }: Config): string {
	return `--data-dir ${dataDir}${walDir === '' ? '' : ` --wal-dir ${walDir}`}`;
}
