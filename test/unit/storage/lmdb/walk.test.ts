import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, it } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { readNewerMetaPage } from '../../../../src/storage/lmdb/meta-page.ts';
import { PageDamage } from '../../../../src/storage/lmdb/page.ts';
import { PAGE_BYTES } from '../../../../src/storage/lmdb/views.ts';
import { type WalkResult, walkPages } from '../../../../src/storage/lmdb/walk.ts';
import { isFullForm } from '../../../support/full-form.ts';
import { testSeeds } from '../../../support/seed.ts';

const TREES = ['one', 'two', 'three'];
const base = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-walk-'));
const FLIPS = isFullForm ? 400 : 120;
let directories = 0;
after(() => fs.rmSync(base, { recursive: true, force: true }));

/** Builds multi-level trees with overflow pages, free pages, runs of pages in the free list, and an empty tree. */
function makeEnvironment(seed: number): string {
	const directory = path.join(base, String(directories++));
	const random = new SeededRandom(seed);
	const engine = openLmdbEngine({ path: directory, trees: TREES, mode: 'synced', mapBytes: 2 ** 28 });
	for (let commit = 0; commit < 25; commit++) {
		work(engine, random);
	}
	engine.close();
	return directory;
}

function work(engine: ReturnType<typeof openLmdbEngine>, random: SeededRandom): void {
	engine.write((view) => {
		for (let i = 0; i < 150; i++) {
			view.put(0, Buffer.from(`key ${random.below(4_000)}`), Buffer.alloc(20 + random.below(200), i));
			view.remove(0, Buffer.from(`key ${random.below(4_000)}`));
		}
		view.put(1, Buffer.from(`large ${random.below(12)}`), Buffer.alloc(1_000 + random.below(20_000), 7));
		view.remove(1, Buffer.from(`large ${random.below(12)}`));
	});
}

/** Returns the walk's result and a digest of all records in order. */
function walk(file: string, wholeBytesMax = Number.POSITIVE_INFINITY): WalkResult & { readonly digest: string } {
	const hash = createHash('sha1');
	const descriptor = fs.openSync(file, 'r');
	try {
		const visit = (tree: string, key: Uint8Array, value: Uint8Array): void => {
			hash.update(`${tree} ${key.length} ${value.length} `).update(key).update(value);
		};
		const walked = walkPages({ descriptor, meta: readNewerMetaPage(descriptor, file), wholeBytesMax, visit });
		return { ...walked, digest: hash.digest('hex') };
	} finally {
		fs.closeSync(descriptor);
	}
}

function digestOf(directory: string): string {
	const hash = createHash('sha1');
	const engine = openLmdbEngine({ path: directory, trees: TREES, mode: 'synced', mapBytes: 2 ** 28 });
	engine.read((view) => {
		for (const tree of TREES.toSorted()) {
			view.scan(TREES.indexOf(tree), new Uint8Array(0), null, (key, value) => {
				hash.update(`${tree} ${key.length} ${value.length} `).update(key).update(value);
				return true;
			});
		}
	});
	engine.close();
	return hash.digest('hex');
}

for (const seed of testSeeds(3)) {
	it(`lmdb: walk: seed ${seed}: reads the same records as LMDB`, () => {
		const directory = makeEnvironment(seed);
		const { digest, isWhole } = walk(path.join(directory, 'data.mdb'));
		assert.deepEqual([digest, isWhole], [digestOf(directory), true]);
	});
}

it('lmdb: walk: above its size limit it reads only the root pages, and reports an incomplete check', () => {
	const { isWhole, trees, usedBytes } = walk(path.join(makeEnvironment(4), 'data.mdb'), 4_096);
	assert.equal(isWhole, false);
	assert.deepEqual(trees.map(({ name }) => name).sort(), TREES.toSorted());
	assert.ok(usedBytes > 100_000, String(usedBytes));
});

it('lmdb: walk: a truncated file is corrupt', () => {
	const file = path.join(makeEnvironment(5), 'data.mdb');
	fs.truncateSync(file, 4_096 * 40);
	assert.throws(() => walk(file), PageDamage);
});

/** Creates an environment with one record per tree, and applies `change` to the bytes of its file. */
function changed(change: (bytes: Buffer) => void): string {
	const directory = path.join(base, String(directories++));
	const engine = openLmdbEngine({ path: directory, trees: TREES, mode: 'synced', mapBytes: 2 ** 28 });
	engine.write((view) => {
		for (const tree of TREES.keys()) {
			view.put(tree, Buffer.from('key'), Buffer.alloc(100, tree));
		}
	});
	engine.close();
	const file = path.join(directory, 'data.mdb');
	const bytes = fs.readFileSync(file);
	change(bytes);
	fs.writeFileSync(file, bytes);
	return directory;
}

/** Returns the file offsets of all leaf pages. */
function leavesOf(bytes: Buffer): number[] {
	return Array.from({ length: bytes.length / PAGE_BYTES }, (_, page) => page * PAGE_BYTES).filter((at) => bytes.readUInt16LE(at + 18) === 2);
}

it('lmdb: walk: a value that shrinks within one commit may keep more pages than it needs', () => {
	const directory = path.join(base, String(directories++));
	const engine = openLmdbEngine({ path: directory, trees: TREES, mode: 'synced', mapBytes: 2 ** 28 });
	engine.write((view) => {
		view.put(1, Buffer.from('key'), Buffer.alloc(20_000, 1));
		view.put(1, Buffer.from('key'), Buffer.alloc(2_500, 2));
	});
	engine.close();
	const { digest, oddities } = walk(path.join(directory, 'data.mdb'));
	assert.deepEqual([digest, oddities], [digestOf(directory), []]);
});

it('lmdb: walk: a last page that was never written and is neither used nor free is not corruption', () => {
	const directory = changed((bytes) => {
		for (const at of [0, PAGE_BYTES]) {
			bytes.writeBigUInt64LE(BigInt(bytes.length / PAGE_BYTES), at + 144);
		}
	});
	const { digest, oddities } = walk(path.join(directory, 'data.mdb'));
	assert.deepEqual([digest, oddities], [digestOf(directory), []]);
});

it('lmdb: walk: a flag that LMDB ignores is an anomaly, not corruption', () => {
	const directory = changed((bytes) => {
		for (const at of leavesOf(bytes)) {
			bytes.writeUInt16LE(2 | 0x10, at + 18);
		}
	});
	const { digest, oddities } = walk(path.join(directory, 'data.mdb'));
	assert.match(oddities.join(), /has unusual flags 18/);
	assert.equal(digest, digestOf(directory));
});

it('lmdb: walk: a page marked as loose is corrupt, because a commit would not write its copy', () => {
	const directory = changed((bytes) => {
		for (const at of leavesOf(bytes)) {
			bytes.writeUInt16LE(2 | 0x4000, at + 18);
		}
	});
	assert.throws(() => walk(path.join(directory, 'data.mdb')), PageDamage);
});

it('lmdb: walk: a bit flip that passes the walk does not harm later LMDB writes', () => {
	const directory = makeEnvironment(6);
	const whole = walk(path.join(directory, 'data.mdb'));
	const bytes = fs.readFileSync(path.join(directory, 'data.mdb'));
	const random = new SeededRandom(6);
	const passed = { seen: 0, unchanged: 0 };
	for (let flip = 0; flip < FLIPS; flip++) {
		const image = Buffer.from(bytes);
		// Half of the flips target page headers and node offsets, because values are checked elsewhere.
		const at = flip % 2 === 0 ? random.below(image.length) : random.below(image.length / PAGE_BYTES) * PAGE_BYTES + random.below(64);
		image.writeUInt8(image.readUInt8(at) ^ (1 << random.below(8)), at);
		const flipped = path.join(base, `flip-${flip}`);
		fs.mkdirSync(flipped);
		fs.writeFileSync(path.join(flipped, 'data.mdb'), image);
		let found: string | null = null;
		try {
			found = walk(path.join(flipped, 'data.mdb')).digest;
		} catch {
			passed.seen++;
		}
		// A changed value is detected by the record's own checksum.
		if (found === whole.digest) {
			passed.unchanged++;
			if (passed.unchanged % 8 === 0) {
				const engine = openLmdbEngine({ path: flipped, trees: TREES, mode: 'synced', mapBytes: 2 ** 28 });
				for (let commit = 0; commit < 5; commit++) {
					work(engine, random);
				}
				engine.close();
				assert.equal(walk(path.join(flipped, 'data.mdb')).digest, digestOf(flipped), `the flip at ${at}`);
			}
		}
		fs.rmSync(flipped, { recursive: true });
	}
	assert.ok(passed.seen > 10 && passed.unchanged > 10, JSON.stringify(passed));
});
