import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sharingTurn } from '../../../src/scheduling/sharing-turn.ts';

/** Pieces of a millisecond beside others who take so long whenever they can: how many pieces follow each time. */
function piecesBetween(others: readonly number[]): number[] {
	let now = 0;
	let pieces = 0;
	const waiting: (() => void)[] = [];
	const turn = sharingTurn({ run: (work) => work() }, { now: () => now, soon: (work) => waiting.push(work) });
	const piece = (): void => {
		now += 1;
		pieces += 1;
		turn.run(piece);
	};
	turn.run(piece);
	return others.map((milliseconds) => {
		now += milliseconds;
		pieces = 0;
		waiting.shift()?.();
		return pieces;
	});
}

test('sharing turn: on a quiet thread the sockets come between any two pieces', () => {
	assert.deepEqual(piecesBetween([0, 0.1, 0.5]), [1, 1, 1]);
});

test('sharing turn: on a busy thread pieces have as much time as others had', () => {
	assert.deepEqual(piecesBetween([4, 2, 0]), [4, 2, 1]);
});

test('sharing turn: a stall gives them no more than a turn', () => {
	assert.deepEqual(piecesBetween([5_000]), [10]);
});
