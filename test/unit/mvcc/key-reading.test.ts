/** Gets of one key, which pass by ranges. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import { readKey } from '../../../src/mvcc/key-reading.ts';
import { decodeRange } from '../../../src/rpc/kv-codec.ts';
import { Subject } from './subject.ts';

const LARGE = 2 ** 16;
const keyOf = (number) => Uint8Array.of(1, number);
const getOf = (key, revision = 0) => ({ ...decodeRange(new Uint8Array(0)), key, revision });
const putOf = (key, value) => ({ kind: 'put', key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false });

function asRange(result) {
	if (result.kind === 'refusal') {
		return result;
	}
	const kvs = result.kind === 'missing' ? [] : [result.kv];
	return { kind: 'range', revision: result.revision, kvs, more: false, count: kvs.length };
}

test('mvcc: key reading: it answers as a range does, at any revision', () => {
	const random = new SeededRandom(1);
	const subject = new Subject();
	const kinds = new Set();
	for (let step = 0; step < 1_500; step++) {
		const key = keyOf(random.below(12));
		const { revision } = subject.state();
		const choice = random.below(40);
		if (choice < 10) {
			const value = new Uint8Array(choice < 2 ? choice : LARGE).fill(step);
			subject.raw(putOf(key, value));
		} else if (choice === 10) {
			subject.raw({ kind: 'delete_range', key, rangeEnd: new Uint8Array(0), prevKv: false });
		} else if (choice === 11) {
			subject.compact(revision - 5);
		} else {
			const get = getOf(key, choice < 30 ? 0 : revision + 1 - random.below(20));
			const result = subject.engine.read((view) => readKey(view, get));
			kinds.add(result.kind);
			assert.deepEqual(asRange(result), subject.raw(get), `step ${step}`);
		}
	}
	assert.deepEqual([...kinds].sort(), ['missing', 'read', 'refusal']);
});
