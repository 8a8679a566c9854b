/** A large LMDB transaction spills its dirty pages to the file. That must bound its memory, and change nothing else. Variables: ROUNDS and SEED. */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ReadView, WriteView } from '../../src/base/engine.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { uint32Bytes } from '../../src/base/uint48.ts';
import { type LmdbEngine, openLmdbEngine } from '../../src/storage/lmdb/engine.ts';
import { readNewerMetaPage } from '../../src/storage/lmdb/meta-page.ts';
import { walkPages } from '../../src/storage/lmdb/walk.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { testSeed } from '../support/seed.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 4);
const SEED = testSeed();
const MEBIBYTE = 2 ** 20;
/** These records fill about twice the pages that a transaction keeps in memory. */
const KEYS = 100_000;
const TREES = ['even', 'odd'];
const BYTES = Buffer.from(Array.from({ length: 10_000 }, (_, i) => i % 251));

function open(t: TestContext): LmdbEngine {
	const engine = openLmdbEngine({ path: makeTempDirectory('spill'), trees: TREES, mode: 'checkpointed', mapBytes: 2 ** 34, defersCommits: true });
	t.after(() => engine.close());
	return engine;
}

const anonymousBytes = (): number => 1_024 * Number(/RssAnon:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1]);
const valueAt = (key: number, size: number): Buffer => BYTES.subarray(key % 251, (key % 251) + size);

/** `sizes` is the model: the size of each key's value, or 0 if the key does not exist. */
function change(view: WriteView, sizes: Uint16Array, random: SeededRandom): void {
	const set = (key: number, size: number): void => {
		sizes[key] = size;
		if (size === 0) {
			view.remove(key % 2, uint32Bytes(key));
		} else {
			view.put(key % 2, uint32Bytes(key), valueAt(key, size));
		}
	};
	const anySize = (): number => 1 + random.below(random.below(20) === 0 ? 9_000 : 1_900);
	for (let key = 0; key < KEYS; key++) {
		set(key, anySize());
		if (key % 4 === 0) {
			set(random.below(KEYS), random.below(2) * anySize());
		}
	}
	const lo = random.below(KEYS / 2);
	for (let key = lo; key < lo + KEYS / 2; key += 1 + Number(random.below(10) === 0)) {
		set(key, 0);
	}
}

function assertContent(view: ReadView, sizes: Uint16Array): void {
	const differing = sizes.findIndex((size, key) => !valueAt(key, size).equals(view.peek(key % 2, uint32Bytes(key)) ?? BYTES.subarray(0, 0)));
	assert.equal(differing, -1);
}

test('lmdb: large transactions: 200 MiB of changed pages take less than 120 MiB of memory', (t) => {
	const engine = open(t);
	const before = anonymousBytes();
	const grown = engine.write((view) => {
		for (let key = 0; key < KEYS; key++) {
			view.put(0, uint32Bytes(key), valueAt(key, 1_900));
		}
		return anonymousBytes() - before;
	});
	assert.ok(grown < 120 * MEBIBYTE, `${Math.round(grown / MEBIBYTE)} MiB`);
});

test('lmdb: large transactions: spilled pages can be changed and freed again, and leave the previous commit intact', (t) => {
	const engine = open(t);
	const descriptor = openSync(join(engine.path, 'data.mdb'), 'r');
	t.after(() => closeSync(descriptor));
	const assertPages = (): void => {
		const meta = readNewerMetaPage(descriptor, 'the file');
		assert.deepEqual(walkPages({ descriptor, meta, wholeBytesMax: Number.POSITIVE_INFINITY, visit: () => {} }).oddities, []);
	};
	const random = new SeededRandom(SEED);
	const sizes = new Uint16Array(KEYS);
	for (let round = 0; round < ROUNDS; round++) {
		const former = { view: engine.pin(), sizes: sizes.slice() };
		engine.write((view) => {
			change(view, sizes, random);
			assertContent(view, sizes);
			// This is the file that a kill would leave.
			assertPages();
		});
		engine.commit();
		assertContent(former.view, former.sizes);
		former.view.release();
	}
	engine.read((view) => assertContent(view, sizes));
	assertPages();
});
