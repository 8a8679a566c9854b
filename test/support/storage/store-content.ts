/** Reads all records of a stopped member's store, so that a test can show which records differ between two members. */
import { STORE_TREE_NAMES } from '../../../src/base/store-trees.ts';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { openDaemonStore } from '../../../src/storage/store/daemon-store.ts';

export type StoreTree = (typeof STORE_TREE_NAMES)[number];

/** Keys and values in hex. */
export function readStoreContent(dataDirectory: string, trees: readonly StoreTree[]): Readonly<Record<string, string>> {
	const environment = openDaemonStore(dataDirectory, false, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
	const content: Record<string, string> = {};
	try {
		environment.engine.read((view) => {
			for (const tree of trees) {
				view.scan(STORE_TREE_NAMES.indexOf(tree), new Uint8Array(0), null, (key, value) => {
					content[`${tree} ${Buffer.from(key).toString('hex')}`] = Buffer.from(value).toString('hex');
					return true;
				});
			}
		});
	} finally {
		environment.close();
	}
	return content;
}
