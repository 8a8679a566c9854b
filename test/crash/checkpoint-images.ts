/**
 * Builds the files that a power failure could leave of the store, and opens them with the production code. Each page written since the checkpoint,
 * including both meta pages, is new, old or torn. The recovered state must equal the checkpoint byte for byte. Each image is crashed again soon after
 * recovery, before the next checkpoint. This runs as a separate process, because a corrupt file may kill it with a signal.
 *
 * Usage: checkpoint-images.ts SEED ROUNDS [CONTROL]. A CONTROL is a bug from planted.ts, and some image must then fail to recover.
 */
import fs from 'node:fs';
import path from 'node:path';
import { assert, must } from '../../src/base/assert.ts';
import { SeededRandom } from '../../src/base/random.ts';
import type { StoreDirectory } from '../../src/storage/store/directory.ts';
import type * as Fixture from '../support/storage/store-fixture.ts';
import {
	CRASHES_PER_ROUND,
	digest,
	HISTORY,
	key,
	LATEST,
	META,
	number64,
	openStore,
	pointAt,
	temporaryDirectory,
} from '../support/storage/store-fixture.ts';
import { type BugName, importWithBug } from './planted.ts';

const PAGE = 4_096;
const SECTOR = 512;
const CHECKPOINTS_PER_ROUND = 3;

/** The state that is guaranteed to be on disk: the files as of the last completed fsync, and the digest of that state. */
interface Durable {
	readonly data: Buffer;
	readonly side: Buffer;
	readonly digest: string;
	readonly revision: number;
}

const [seed, rounds, control] = [Number(process.argv[2] ?? 1), Number(process.argv[3] ?? 10), (process.argv[4] ?? null) as BugName | null];
const open = control === null ? openStore : (await importWithBug<typeof Fixture>('test/support/storage/store-fixture.ts', control)).openStore;
const random = new SeededRandom(seed);
const base = temporaryDirectory();

/** Random transactions that resemble the store's: each put writes two trees, old history is deleted, and some values need overflow pages. */
class Load {
	readonly #store: StoreDirectory;
	#revision: number;
	#lowest: number;

	constructor(store: StoreDirectory, revision: number) {
		this.#store = store;
		this.#revision = revision;
		this.#lowest = Math.max(1, revision - 3_000);
	}

	run(transactions: number, putsMax: number): number {
		for (let i = 0; i < transactions; i++) {
			this.#transaction(1 + random.below(putsMax));
		}
		return this.#revision;
	}

	#transaction(puts: number): void {
		this.#store.engine.write((view) => {
			for (let i = 0; i < puts; i++) {
				this.#revision++;
				view.put(LATEST, key(`key/${String(random.below(3_000)).padStart(8, '0')}`), number64(this.#revision));
				view.put(HISTORY, number64(this.#revision), new Uint8Array(20 + random.below(300)).fill(this.#revision));
			}
			for (let i = 0; i < 20 && random.below(5) === 0 && this.#lowest < this.#revision; i++) {
				view.remove(HISTORY, number64(this.#lowest++));
			}
			if (random.below(50) === 0) {
				view.put(HISTORY, number64(++this.#revision), new Uint8Array(200_000).fill(7));
			}
			view.put(META, key('applied'), number64(this.#revision));
		});
	}
}

const dataFile = (directory: string): string => path.join(directory, 'store', '1', 'data.mdb');
const sideFile = (directory: string): string => path.join(directory, 'store', '1', 'checkpoint');

/** Each page that differs from its durable version ends up new, old, or torn at a sector boundary. A page that was never durable may hold garbage. */
function crashImage(durable: Buffer, now: Buffer): Buffer {
	const size = random.below(2) === 0 ? now.length : Math.max(durable.length, Math.floor(random.below(now.length) / PAGE) * PAGE);
	const image = Buffer.alloc(size);
	durable.copy(image);
	for (let at = 0; at + PAGE <= size; at += PAGE) {
		const former = at + PAGE <= durable.length ? durable.subarray(at, at + PAGE) : null;
		const written = at + PAGE <= now.length ? now.subarray(at, at + PAGE) : null;
		if (written === null || former?.equals(written) === true) {
			continue;
		}
		const fate = random.below(3);
		if (fate === 0) {
			written.copy(image, at);
		} else if (fate === 1) {
			written.copy(image, at, 0, SECTOR * (1 + random.below(PAGE / SECTOR - 1)));
		} else if (former === null && random.below(2) === 0) {
			for (let offset = 0; offset < PAGE; offset += 4) {
				image.writeUInt32LE(random.below(2 ** 31), at + offset);
			}
		}
	}
	return image;
}

/** Creates a data directory with the image and only those other files that a crash leaves behind. */
function writeImage(directory: string, image: Buffer, side: Buffer): void {
	fs.mkdirSync(path.dirname(dataFile(directory)), { recursive: true });
	fs.writeFileSync(path.join(directory, 'store', 'CURRENT'), '1\n');
	fs.writeFileSync(dataFile(directory), image);
	fs.writeFileSync(sideFile(directory), side);
	fs.writeFileSync(path.join(directory, 'store', '1', 'lock.mdb'), Buffer.alloc(8_192, random.below(256)));
}

/** Runs a store for a while. Returns its last checkpoint, and its data file at the time of the crash. */
function prepare(directory: string, defersCommits: boolean): { durable: Durable; now: Buffer } {
	fs.mkdirSync(directory);
	const store = open(directory, { defersCommits });
	const load = new Load(store, 0);
	let revision = load.run(100 + random.below(200), 60);
	let durable: Durable | null = null;
	for (let i = 0; i < CHECKPOINTS_PER_ROUND; i++) {
		store.checkpointNow(pointAt(revision));
		durable = { data: fs.readFileSync(dataFile(directory)), side: fs.readFileSync(sideFile(directory)), digest: digest(store.engine), revision };
		revision = load.run(1 + random.below(80), 60);
	}
	if (random.below(2) === 0) {
		// The crash interrupts this checkpoint. Its pages are written but not durable, and its side file does not exist yet.
		assert(
			store.startCheckpoint(pointAt(revision), () => {}),
			'there was nothing to checkpoint',
		);
		load.run(random.below(40), 60);
	}
	const now = fs.readFileSync(dataFile(directory));
	store.close();
	return { durable: must(durable, 'the round made no checkpoint'), now };
}

/** Crashes one store repeatedly. Returns the number of images that were not recovered exactly. */
function runRound(round: number): number {
	let broken = 0;
	// The controls commit every write, which is the mode in which they show that each rule is needed.
	const defersCommits = control === null && round % 2 === 1;
	let { durable, now } = prepare(path.join(base, `${round}`), defersCommits);
	let data = durable.data;
	for (let crash = 0; crash < CRASHES_PER_ROUND; crash++) {
		const directory = path.join(base, `${round}-${crash}`);
		data = crashImage(data, now);
		writeImage(directory, data, durable.side);
		const store = open(directory, { defersCommits, isLogEmpty: false });
		if (digest(store.engine) !== durable.digest || store.checkpointed.index !== durable.revision) {
			broken++;
			console.log(`seed ${seed} round ${round} crash ${crash}: not the checkpoint`);
		}
		new Load(store, durable.revision).run(random.below(400), 30);
		now = fs.readFileSync(dataFile(directory));
		store.close();
		fs.rmSync(directory, { recursive: true });
	}
	return broken;
}

let broken = 0;
try {
	for (let round = 0; round < rounds; round++) {
		broken += runRound(round);
	}
} finally {
	fs.rmSync(base, { recursive: true, force: true });
}
const images = rounds * CRASHES_PER_ROUND;
console.log(`${images - broken} of ${images} crash images recovered exactly`);
process.exitCode = broken === 0 ? 0 : 1;
