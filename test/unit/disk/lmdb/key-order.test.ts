import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { KeyOrder } from '../../../../src/disk/lmdb/key-order.ts';

/** Of few letters, so that many share their first bytes, and some begin with others. */
const key = fc.tuple(fc.stringMatching(/^[ab]{1,4}$/), fc.constantFrom('', '', 'a'.repeat(9), 'b'.repeat(9))).map((parts) => parts.join(''));
const RUNS = { seed: 1, numRuns: 2_000 };

/** Each key with the order that has it, and what a list of all keys says. */
function forEachKey(check) {
	fc.assert(
		fc.property(fc.oneof(fc.constant(''), key), fc.array(key, { maxLength: 12 }), key, (first, keys, other) => {
			const room = Buffer.alloc(16);
			const order = new KeyOrder(room, Buffer.from(first));
			for (const [i, each] of keys.entries()) {
				const isLast = order.add(Buffer.from(each));
				check({ order, room, isLast, each, other, before: keys.slice(0, i), first });
			}
		}),
		RUNS,
	);
}

test('lmdb: key order: a key is the last if it is greater than all before', () => {
	forEachKey(({ isLast, each, before, first }) => assert.equal(isLast, each > first && before.every((earlier) => each > earlier)));
});

test('lmdb: key order: the newest key is whole in the room', () => {
	forEachKey(({ room, each }) => assert.equal(room.toString('latin1', 0, each.length), each));
});

test('lmdb: key order: keys count as ascending since the last one that did not', () => {
	forEachKey(({ order, each, before }) => {
		const all = [...before, each];
		assert.equal(order.ascending, all.length - all.findLastIndex((one, i) => i === 0 || one <= all[i - 1]));
	});
});

test('lmdb: key order: a key is ahead if it is greater than a newest one that was the last', () => {
	forEachKey(({ order, isLast, each, other }) => assert.equal(order.isAhead(Buffer.from(other)), isLast && other > each));
});
