import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, afterEach, it } from 'node:test';
import { must } from '../../../../src/base/assert.ts';
import type { EngineReader } from '../../../../src/base/engine.ts';
import { type LmdbEngine, openLmdbEngine, openLmdbReader } from '../../../../src/storage/lmdb/engine.ts';
import { engineConformance } from '../../../support/storage/engine-conformance.ts';

const base = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-deferred-'));
const opened: LmdbEngine[] = [];
let directories = 0;

function openEngine(): LmdbEngine {
	const engine = openLmdbEngine({
		path: path.join(base, `${++directories}.x`),
		trees: ['one', 'two'],
		mode: 'checkpointed',
		mapBytes: 2 ** 28,
		defersCommits: true,
	});
	opened.push(engine);
	return engine;
}

function closeAll(): void {
	for (const engine of opened.splice(0)) {
		engine.close();
	}
}

afterEach(closeAll);
after(() => fs.rmSync(base, { recursive: true, force: true }));

const key = (n: number): Uint8Array => Uint8Array.of(n >> 8, n & 255);
const put = (engine: LmdbEngine, n: number): void => engine.write((view) => view.put(0, key(n), key(n)));
const has = (reader: EngineReader, n: number): boolean => reader.read((view) => view.get(0, key(n))) !== null;

/** Opens a separate reader, as another thread would. */
function openOutside({ path: directory }: LmdbEngine): EngineReader {
	return openLmdbReader({ path: directory, trees: ['one', 'two'], mapBytes: 2 ** 28 });
}

it('lmdb: deferred: one 1 MiB value is committed immediately, but 1 MiB of small values is not', () => {
	const engine = openEngine();
	const outside = openOutside(engine);
	engine.write((view) => {
		for (let n = 0; n < 256; n++) {
			view.put(0, key(n), new Uint8Array(4_096));
		}
	});
	const before = has(outside, 0);
	engine.write((view) => view.put(0, key(256), new Uint8Array(2 ** 20)));
	assert.deepEqual([before, has(outside, 256)], [false, true]);
	outside.close();
});

engineConformance(
	'lmdb, commits deferred',
	() => {
		closeAll();
		return openEngine();
	},
	{ rollsBack: false },
);

it('lmdb: deferred: the writer sees a write immediately, and another reader only after the commit', () => {
	const engine = openEngine();
	put(engine, 1);
	const outside = openOutside(engine);
	assert.deepEqual([has(engine, 1), has(outside, 1), engine.hasUncommitted], [true, false, true]);
	engine.commit();
	assert.deepEqual([has(outside, 1), engine.hasUncommitted], [true, false]);
	outside.close();
});

it('lmdb: deferred: a pinned view sees earlier writes but not later ones', () => {
	const engine = openEngine();
	put(engine, 1);
	const pin = engine.pin();
	put(engine, 2);
	assert.deepEqual([pin.get(0, key(1)) !== null, pin.get(0, key(2))], [true, null]);
	pin.release();
});

it('lmdb: deferred: a large transaction is committed automatically', () => {
	const engine = openEngine();
	const outside = openOutside(engine);
	engine.write((view) => view.put(0, key(1), new Uint8Array(17 * 2 ** 20)));
	assert.equal(has(outside, 1), true);
	outside.close();
});

it('lmdb: deferred: after a write fails halfway, neither it nor any later write is committed', () => {
	const engine = openEngine();
	const outside = openOutside(engine);
	const failing = (): void =>
		engine.write((view) => {
			view.put(0, key(1), key(1));
			throw new Error('half way');
		});
	assert.throws(failing, /half way/);
	assert.throws(() => put(engine, 2), /half way/);
	closeAll();
	assert.equal(has(outside, 1), false);
	outside.close();
});

for (const how of ['read', 'pin'] as const) {
	it(`lmdb: deferred: after a failed write, a ${how} fails too instead of going back to the last commit`, () => {
		const engine = openEngine();
		put(engine, 1);
		assert.throws(() => engine.write(() => must(null, 'a teapot')), /a teapot/);
		assert.throws(() => (how === 'read' ? has(engine, 1) : engine.pin()), /a teapot/);
	});
}
