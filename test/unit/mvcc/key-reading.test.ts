/** Gets of one key, which pass by ranges, and the large values that are kept for them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes } from '../../../src/base/bytes.ts';
import { SeededRandom } from '../../../src/base/random.ts';
import { SpareBytes } from '../../../src/base/spare-bytes.ts';
import { readKey } from '../../../src/mvcc/key-reading.ts';
import { encodeAroundValue, encodeKeyValue } from '../../../src/mvcc/stored-key-value.ts';
import { CACHED_VALUE_BYTES_MIN, ValueCache } from '../../../src/mvcc/value-cache.ts';
import { decodeRange } from '../../../src/rpc/kv-codec.ts';
import { Subject } from './subject.ts';

const LARGE = CACHED_VALUE_BYTES_MIN;
const keyOf = (number) => Uint8Array.of(1, number);
const at = (main, sub = 0) => ({ main, sub });
const getOf = (key, revision = 0) => ({ ...decodeRange(new Uint8Array(0)), key, revision });
const putOf = (key, value) => ({ kind: 'put', key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false });

function asRange(result) {
	if (result.kind === 'refusal') {
		return result;
	}
	const kvs = result.kind === 'missing' ? [] : [result.kind === 'read' ? result.kv : encodeKeyValue(result.kv)];
	return { kind: 'range', revision: result.revision, kvs, more: false, count: kvs.length };
}

test('mvcc: key reading: it answers as a range does, at any revision, whatever is in memory', () => {
	const random = new SeededRandom(1);
	const subject = new Subject();
	const values = new ValueCache(8 * LARGE);
	const kinds = new Set();
	for (let step = 0; step < 1_500; step++) {
		const key = keyOf(random.below(12));
		const { revision } = subject.state();
		const choice = random.below(40);
		if (choice < 10) {
			const value = new Uint8Array(choice < 2 ? choice : LARGE).fill(step);
			const { revision: main } = subject.raw(putOf(key, value));
			if (choice > 6) {
				values.learn(key, at(main), value);
			}
		} else if (choice === 10) {
			subject.raw({ kind: 'delete_range', key, rangeEnd: new Uint8Array(0), prevKv: false });
		} else if (choice === 11) {
			subject.compact(revision - 5);
		} else {
			const get = getOf(key, choice < 30 ? 0 : revision + 1 - random.below(20));
			const result = subject.engine.read((view) => readKey(view, get, values));
			kinds.add(result.kind);
			assert.deepEqual(asRange(result), subject.raw(get), `step ${step}`);
			result.held?.release();
		}
	}
	assert.deepEqual([...kinds].sort(), ['large', 'missing', 'read', 'refusal']);
});

test('mvcc: key reading: a large value is kept when it is read for the second time', () => {
	const subject = new Subject();
	const values = new ValueCache(8 * LARGE);
	subject.raw(putOf(keyOf(1), new Uint8Array(LARGE)));
	const [first, second, third] = [1, 2, 3].map(() => subject.engine.read((view) => readKey(view, getOf(keyOf(1)), values)).held);
	assert.deepEqual([first === second, second === third], [false, true]);
});

test('mvcc: key reading: a value and what is around it are the stored bytes, with a lease and without', () => {
	for (const lease of [0n, 7n, -1n]) {
		const kv = { key: keyOf(1), createRevision: 2, modRevision: 300, version: 4, value: new Uint8Array(LARGE).fill(9), lease };
		const [before, behind] = encodeAroundValue(kv);
		assert.deepEqual(concatBytes([before, kv.value, behind]), encodeKeyValue(kv));
	}
});

test('mvcc: value cache: a value is found by its own revision alone', () => {
	const values = new ValueCache(8 * LARGE);
	values.learn(keyOf(1), at(5), new Uint8Array(LARGE));
	assert.deepEqual(
		[at(5), at(5, 1), at(6)].map((point) => values.find(keyOf(1), point) !== null),
		[true, false, false],
	);
});

test('mvcc: value cache: what was asked for longest ago makes room', () => {
	const values = new ValueCache(4.5 * LARGE, new SpareBytes());
	for (const number of [1, 2, 3, 4, 5, 6]) {
		values.learn(keyOf(number), at(number), new Uint8Array(LARGE));
		values.find(keyOf(1), at(1));
	}
	assert.deepEqual(
		[1, 2, 3, 4, 5, 6].filter((number) => values.find(keyOf(number), at(number)) !== null),
		[1, 4, 5, 6],
	);
});

test('mvcc: value cache: a value of more than a quarter of it is not kept', () => {
	const values = new ValueCache(8 * LARGE);
	values.learn(keyOf(1), at(1), new Uint8Array(2 * LARGE + 1));
	assert.equal(values.bytes, 0);
});

test('mvcc: value cache: a value that is being sent stays as it is when its key gets others', () => {
	const values = new ValueCache(8 * LARGE, new SpareBytes());
	values.learn(keyOf(1), at(1), new Uint8Array(LARGE).fill(1));
	const held = values.find(keyOf(1), at(1));
	for (const main of [2, 3]) {
		values.learn(keyOf(1), at(main), new Uint8Array(LARGE).fill(main));
	}
	assert.ok(held.bytes.every((byte) => byte === 1));
});

test('mvcc: value cache: a value that has been sent leaves its memory to the next', () => {
	const values = new ValueCache(8 * LARGE, new SpareBytes());
	values.learn(keyOf(1), at(1), new Uint8Array(LARGE));
	const held = values.find(keyOf(1), at(1));
	held.release();
	values.learn(keyOf(1), at(2), new Uint8Array(LARGE));
	assert.equal(values.find(keyOf(1), at(2)).bytes.buffer, held.bytes.buffer);
});

test('mvcc: value cache: it is emptied when nobody has asked for a whole period', () => {
	const values = new ValueCache(8 * LARGE);
	values.learn(keyOf(1), at(1), new Uint8Array(LARGE));
	values.find(keyOf(1), at(1));
	values.age();
	const afterUse = values.bytes;
	values.age();
	assert.deepEqual([afterUse > LARGE, values.bytes], [true, 0]);
});

test('mvcc: value cache: puts that nobody asks for are copied until they have filled it, and again once somebody asks', () => {
	const values = new ValueCache(8 * LARGE, new SpareBytes());
	const isKept = (main) => {
		values.learn(keyOf(1), at(main), new Uint8Array(LARGE));
		return values.bytes > 0;
	};
	const unasked = Array.from({ length: 10 }, (_, main) => isKept(main));
	values.find(keyOf(2), at(1));
	assert.deepEqual([unasked.indexOf(false), unasked.at(-1), isKept(10)], [8, false, true]);
});
