import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpareBytes } from '../../../src/base/spare-bytes.ts';

const MEGABYTE = 1_000_000;

test('spare bytes: what was given back serves the next value of about that size, and no second one', () => {
	const spare = new SpareBytes();
	const first = spare.borrow(MEGABYTE);
	spare.giveBack(first.subarray(29));
	const [second, third] = [spare.borrow(MEGABYTE - 7), spare.borrow(MEGABYTE)];
	assert.deepEqual([second.length, second.buffer === first.buffer, third.buffer === first.buffer], [MEGABYTE - 7, true, false]);
});

test('spare bytes: a place is taken neither for what is larger nor for what is much smaller', () => {
	const spare = new SpareBytes();
	const first = spare.borrow(MEGABYTE);
	spare.giveBack(first);
	assert.ok([2 * MEGABYTE, MEGABYTE / 2].every((size) => spare.borrow(size).buffer !== first.buffer));
});

test('spare bytes: memory that was not borrowed is never lent', () => {
	const spare = new SpareBytes();
	const foreign = new Uint8Array(MEGABYTE);
	spare.giveBack(foreign);
	assert.notEqual(spare.borrow(MEGABYTE).buffer, foreign.buffer);
});

test('spare bytes: what is given back twice is lent once', () => {
	const spare = new SpareBytes();
	const first = spare.borrow(MEGABYTE);
	spare.giveBack(first);
	spare.giveBack(first);
	assert.notEqual(spare.borrow(MEGABYTE).buffer, spare.borrow(MEGABYTE).buffer);
});

test('spare bytes: of twenty megabytes eight are kept', () => {
	const spare = new SpareBytes();
	const borrowAll = () => Array.from({ length: 20 }, () => spare.borrow(MEGABYTE));
	const first = borrowAll();
	for (const bytes of first) {
		spare.giveBack(bytes);
	}
	assert.equal(borrowAll().filter(({ buffer }) => first.some((each) => each.buffer === buffer)).length, 8);
});
