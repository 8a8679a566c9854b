/**
 * A child process that opens a store and verifies that it is at a checkpoint recorded in the digest file. It then prints "ready", and writes and
 * checkpoints until it is killed. Usage: child-kill.ts DATA-DIR SEED.
 */
import fs from 'node:fs';
import path from 'node:path';
import { assert } from '../../src/base/assert.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { digest, HISTORY, key, LATEST, META, number64, openStore, pointAt, temporaryDirectory } from '../support/storage/store-fixture.ts';

const directory = process.argv[2] ?? temporaryDirectory();
const seed = Number(process.argv[3] ?? 1);
const random = new SeededRandom(seed);
/**
 * Has one line for each checkpoint ever started, with its index and the digest of its state. The line is written before the checkpoint can be
 * durable.
 */
const digestFile = path.join(directory, 'digests');

const isFirst = !fs.existsSync(digestFile);
const store = openStore(directory, { isLogEmpty: isFirst, defersCommits: seed % 2 === 0 });
if (isFirst) {
	fs.writeFileSync(digestFile, `0 ${digest(store.engine)}\n`);
}
const recorded = new Map(
	fs
		.readFileSync(digestFile, 'utf8')
		.trim()
		.split('\n')
		.map((line) => line.split(' ') as [string, string]),
);
const at = store.checkpointed.index;
assert(recorded.get(String(at)) === digest(store.engine), () => `the store is at index ${at}, but its state differs from that checkpoint`);
process.stdout.write(`ready ${at}\n`);

// Never reuse a checkpoint index, or a digest from an earlier process would refer to a different state.
let revision = Math.max(...[...recorded.keys()].map(Number));

function write(): void {
	store.engine.write((view) => {
		for (let puts = 1 + random.below(60); puts > 0; puts--) {
			revision++;
			view.put(LATEST, key(`key/${random.below(3_000)}`), number64(revision));
			view.put(HISTORY, number64(revision), new Uint8Array(20 + random.below(300)).fill(revision));
		}
		if (random.below(50) === 0) {
			view.put(HISTORY, number64(++revision), new Uint8Array(200_000).fill(7));
		}
		view.remove(HISTORY, number64(Math.max(0, revision - 3_000)));
		view.put(META, key('applied'), number64(revision));
	});
}

function work(): void {
	for (let i = random.below(5); i >= 0; i--) {
		write();
	}
	const began = store.startCheckpoint(pointAt(revision), () => {});
	if (began) {
		fs.appendFileSync(digestFile, `${revision} ${digest(store.engine)}\n`);
	}
	setImmediate(work);
}

work();
