/**
 * A program that fragments LMDB's free list as the store does: it appends records, deletes random ones, and pins old commits. It exits with an error
 * if a commit fails or a record is wrong. It runs in its own process, because LMDB can abort. Arguments: DIRECTORY PAGE_BYTES SEED CHANGES.
 * With a fifth argument, most commits also overwrite up to that many random records.
 */
import assert from 'node:assert/strict';
import { SeededRandom } from '../../../../src/base/random.ts';
import { hasFixedAddon, open } from '../../../../src/storage/lmdb/library.ts';

const [path, ...numbers] = process.argv.slice(2);
const [pageSize, seed, changes, overwritesMax = 0] = numbers.map(Number);
const random = new SeededRandom(seed);
const pick = (...choices) => choices[random.below(choices.length)];
/** The sizes are in proportion to a page, so small pages make the free list's tree deep without much data. */
const [commitChangesMax, pinEvery, recordsMax] = [pageSize / pick(64, 16, 8, 4), pick(1, 5, 30), pick(2_000, 10_000, 20_000)];
const freeList = { maxFreeSpaceToRetain: 0, maxFreeSpaceToLoad: 4 * pageSize };
const root = open({ path, noSubdir: false, pageSize, mapSize: 2 ** 32, noSync: true, overlappingSync: false, ...freeList });
const tree = root.openDB('records', { encoding: 'binary' });
const recordOf = (key) => Buffer.alloc((key * 7_919) % (key % 50 === 0 ? 10 * pageSize : pageSize), key);
const live = [...tree.getKeys()];
const pins = [];
let last = live.at(-1) ?? 0;
let isGrowing = true;

function change(): void {
	isGrowing = live.length < (isGrowing ? recordsMax : recordsMax / 3);
	if (live.length === 0 || random.below(10) < (isGrowing ? 8 : 2)) {
		live.push(++last);
		tree.putSync(last, recordOf(last));
	} else {
		const [key] = live.splice(random.below(live.length), 1);
		assert.ok(tree.removeSync(key), `record ${key} was lost`);
	}
}

for (let done = 0; done < changes;) {
	root.transactionSync(() => {
		for (const end = done + 1 + random.below(commitChangesMax); done < end; done++) {
			change();
		}
		for (let left = overwritesMax === 0 || random.below(5) === 0 ? 0 : random.below(overwritesMax); left > 0 && live.length > 0; left--) {
			const key = live[random.below(live.length)];
			assert.ok(recordOf(key).equals(tree.get(key)), `record ${key} was changed`);
			// Large records would mostly add pages instead of copying them.
			if (recordOf(key).length < pageSize / 3) {
				tree.putSync(key, recordOf(key));
			}
		}
	});
	root.resetReadTxn();
	if (random.below(pinEvery) === 0 && pins.push(root.useReadTransaction()) > 2) {
		pins.shift().done();
	}
}
assert.deepEqual([...tree.getKeys()], live);
for (const key of live) {
	assert.ok(recordOf(key).equals(tree.get(key)), `record ${key} was changed`);
}
for (const pin of pins) {
	pin.done();
}
await root.close();
console.log(hasFixedAddon() ? 'fixed' : 'published');
