/**
 * Changes one value in the store of a stopped member, with valid checksums, and checkpoints it. No check of the records can detect this corruption,
 * which resembles the result of a memory fault or of a bug in quorate.
 */

import { must } from '../../../src/base/assert.ts';
import { STORE_MAP_BYTES } from '../../../src/base/limits.ts';
import { STORE_TREE_NAMES } from '../../../src/base/store-trees.ts';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { getHistory, putHistory, readBody, readHeader } from '../../../src/state/mvcc/history.ts';
import { LATEST } from '../../../src/state/mvcc/latest-tree.ts';
import { appliedPoint } from '../../../src/state/mvcc/store-state.ts';
import { decodeKeyValue } from '../../../src/state/mvcc/stored-key-value.ts';
import { StoreDirectory } from '../../../src/storage/store/directory.ts';

export function alterValue(dataDirectory: string, key: string, value: string): void {
	const encoder = new TextEncoder();
	const store = StoreDirectory.open(
		{ dataDirectory, trees: STORE_TREE_NAMES, mapBytes: STORE_MAP_BYTES, isLogEmpty: false, checkRecord: () => {} },
		{ executor: { run: () => {} }, now: () => 0, logger: SILENT },
	);
	store.engine.write((view) => {
		const { main, sub } = must(LATEST.get(view, encoder.encode(key)), `${key} in the store`);
		const record = must(getHistory(view, main, sub), `${key} in the history`);
		const header = readHeader(main, sub, record);
		putHistory(view, main, sub, header, { ...decodeKeyValue(readBody(view, main, sub, record)), value: encoder.encode(value) });
	});
	store.checkpointNow(store.engine.read(appliedPoint));
	store.close();
}
