/** Hashes the entire content of an engine's trees, to check that two stores are byte-for-byte identical. */
import { createHash } from 'node:crypto';
import type { ReadView } from '../../../src/base/engine.ts';

/** `trees` is the number of trees, which are numbered from 0. */
export function digestTrees(view: ReadView, trees: number): string {
	const hash = createHash('sha256');
	for (let tree = 0; tree < trees; tree++) {
		view.scan(tree, new Uint8Array(0), null, (key, value) => {
			hash.update(`${tree} ${key.length} ${value.length} `).update(key).update(value);
			return true;
		});
	}
	return hash.digest('hex');
}
