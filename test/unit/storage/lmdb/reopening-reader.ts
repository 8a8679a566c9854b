/** Opens and closes an environment for reading, as a backup does, a given number of times. */
import { openLmdbReader } from '../../../../src/storage/lmdb/engine.ts';

const [path, count] = process.argv.slice(2);
for (let i = 0; i < Number(count); i++) {
	openLmdbReader({ path, trees: ['counter'], mapBytes: 2 ** 30 }).close();
}
