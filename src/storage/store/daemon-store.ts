/** Opens a member's store with the daemon's settings: record checksums are verified, and the applied index must match the checkpoint. */

import { FatalError, REBUILD } from '../../base/exit-codes.ts';
import { STORE_MAP_BYTES } from '../../base/limits.ts';
import { STORE_TREE_NAMES } from '../../base/store-trees.ts';
import { checkStoreRecord } from '../../state/mvcc/check-record.ts';
import { appliedPoint } from '../../state/mvcc/store-state.ts';
import { StoreDirectory, type StoreDirectoryOptions, type StoreDirectoryPorts } from './directory.ts';

export function openDaemonStore(
	dataDirectory: string,
	isLogEmpty: boolean,
	ports: StoreDirectoryPorts,
	tuning: Partial<Pick<StoreDirectoryOptions, 'mapBytes' | 'defersCommits' | 'locksInMemory'>> = {},
): StoreDirectory {
	const options = { dataDirectory, trees: STORE_TREE_NAMES, mapBytes: STORE_MAP_BYTES, ...tuning, isLogEmpty, checkRecord: checkStoreRecord };
	const environment = StoreDirectory.open(options, ports);
	const applied = environment.engine.read(appliedPoint);
	const { index, term } = environment.checkpointed;
	if (applied.index !== index || applied.term !== term) {
		const found = `the checkpoint is at index ${index}, term ${term}, but the store's state record has index ${applied.index}, term ${applied.term}`;
		throw new FatalError('store_damaged', `store: ${environment.path}: ${found}; ${REBUILD}`);
	}
	return environment;
}
