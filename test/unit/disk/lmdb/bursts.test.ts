import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Bursts } from '../../../../src/disk/lmdb/bursts.ts';

const MEBIBYTE = 2 ** 20;

/** Pauses end when the test says so. */
function makeBursts() {
	const told: number[] = [];
	const pauses: ((isQuiet: boolean) => void)[] = [];
	const bursts = new Bursts(
		(bytes) => told.push(bytes / MEBIBYTE),
		(done) => pauses.push(done),
	);
	return { bursts, told, pauses, endPause: (isQuiet: boolean) => pauses.shift()?.(isQuiet) };
}

test('lmdb: bursts: each is told once, with its own size, after the first quiet pause', () => {
	const { bursts, told, endPause } = makeBursts();
	bursts.written(5 * MEBIBYTE);
	endPause(false);
	bursts.written(9 * MEBIBYTE);
	endPause(true);
	endPause(true);
	bursts.written(15 * MEBIBYTE);
	endPause(true);
	assert.deepEqual(told, [9, 6]);
});

test('lmdb: bursts: single values with pauses between them are none', () => {
	const { bursts, told, endPause } = makeBursts();
	for (let values = 1; values <= 10; values++) {
		bursts.written(values * MEBIBYTE);
		endPause(true);
	}
	assert.deepEqual(told, []);
});

test('lmdb: bursts: small writes set no timer', () => {
	const { bursts, pauses } = makeBursts();
	bursts.written(0);
	assert.equal(pauses.length, 0);
});

test('lmdb: bursts: a thread that stays busy is not asked for ever', () => {
	const { bursts, told, pauses, endPause } = makeBursts();
	bursts.written(9 * MEBIBYTE);
	for (let pause = 0; pause < 100; pause++) {
		endPause(false);
	}
	assert.deepEqual([told, pauses], [[], []]);
});

test('lmdb: bursts: none is told once the engine is closed', () => {
	const { bursts, told, endPause } = makeBursts();
	bursts.written(9 * MEBIBYTE);
	bursts.close();
	endPause(true);
	assert.deepEqual(told, []);
});
