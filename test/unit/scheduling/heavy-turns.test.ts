import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeavyTurns } from '../../../src/scheduling/heavy-turns.ts';

/** A thread whose time goes on as the test says. */
class Thread {
	now = 0;
	readonly turns: HeavyTurns;
	readonly rests: number[] = [];
	readonly #soon: (() => void)[] = [];
	readonly #later: (() => void)[] = [];

	constructor() {
		this.turns = new HeavyTurns({
			now: () => this.now,
			soon: (work) => void this.#soon.push(work),
			after: (milliseconds, work) => {
				this.rests.push(milliseconds);
				this.#later.push(work);
			},
		});
	}

	/** Adds work of so many milliseconds, and comes to its turn. */
	work(milliseconds: number): void {
		this.turns.add(() => {
			this.now += milliseconds;
		});
		this.#comeToLast();
	}

	others(milliseconds: number): void {
		this.turns.heard();
		this.now += milliseconds;
	}

	/** The thread deals with messages, after so long. */
	step(milliseconds: number): void {
		this.now += milliseconds;
		this.turns.stepped();
	}

	wake(): void {
		this.#later.shift()?.();
		this.#comeToLast();
	}

	/** Others ask while the work stands in line already. */
	workBefore(milliseconds: number): void {
		this.turns.add(() => {
			this.now += milliseconds;
		});
		this.others(0);
		this.#soon.push(() => this.others(1));
		this.#comeToLast();
	}

	#comeToLast(): void {
		for (let work = this.#soon.shift(); work !== undefined; work = this.#soon.shift()) {
			work();
		}
	}
}

test('heavy turns: they follow on one another while nothing else happens', () => {
	const thread = new Thread();
	thread.work(5);
	thread.work(5);
	assert.deepEqual(thread.rests, []);
	assert.equal(thread.now, 10);
});

test('heavy turns: they follow on one another while the thread is held up and nobody asks anything', () => {
	const thread = new Thread();
	thread.work(5);
	thread.now += 1;
	thread.work(5);
	assert.deepEqual(thread.rests, []);
});

test('heavy turns: once others have had a turn, there is a rest of twice what the work took', () => {
	const thread = new Thread();
	thread.work(5);
	thread.others(1);
	thread.work(3);
	assert.deepEqual(thread.rests, [9]);
	assert.equal(thread.now, 6);
});

test('heavy turns: messages that no request is known of make the rest as short as one step of a write', () => {
	const thread = new Thread();
	thread.work(20);
	thread.step(1);
	thread.work(3);
	assert.deepEqual(thread.rests, [4]);
});

test('heavy turns: while step follows step the rest goes on', () => {
	const thread = new Thread();
	thread.work(20);
	thread.step(1);
	thread.work(3);
	thread.step(3);
	thread.now += 1;
	thread.wake();
	assert.deepEqual(thread.rests, [4, 3]);
	assert.equal(thread.now, 25);
	thread.now += 3;
	thread.wake();
	assert.equal(thread.now, 31);
});

test('heavy turns: what others ask while the work stands in line is done before it', () => {
	const thread = new Thread();
	thread.work(5);
	thread.workBefore(3);
	assert.deepEqual(thread.rests, [9]);
	assert.equal(thread.now, 6);
});

test('heavy turns: after its rest the work is done, once', () => {
	const thread = new Thread();
	thread.work(5);
	thread.others(1);
	thread.work(3);
	thread.now += 9;
	thread.wake();
	assert.deepEqual(thread.rests, [9]);
	assert.equal(thread.now, 18);
});

test('heavy turns: what was done in a row counts for one rest, which has an end', () => {
	const thread = new Thread();
	for (let i = 0; i < 100; i++) {
		thread.work(5);
	}
	thread.others(1);
	thread.work(1);
	assert.deepEqual(thread.rests, [39]);
});

test('heavy turns: a rest that a busy machine made much longer counts for the next pieces', () => {
	const thread = new Thread();
	thread.work(5);
	thread.others(1);
	thread.work(3);
	thread.now += 9 + 5 + 20;
	thread.wake();
	for (let i = 0; i < 4; i++) {
		thread.others(1);
		thread.work(3);
	}
	// 20 ms in advance are three pieces and a third.
	assert.deepEqual(thread.rests, [9, 3]);
});

test('heavy turns: while request follows request the rest is six times what the work took', () => {
	const thread = new Thread();
	let begun = 0;
	thread.work(2);
	thread.others(1);
	thread.turns.add(() => {
		begun = thread.now;
	});
	for (let i = 0; i < 100 && begun === 0; i++) {
		thread.others(1);
		thread.step(0);
		thread.wake();
	}
	assert.equal(begun, 2 + 6 * 2);
});

test('heavy turns: there is no rest for a request that is heavy work itself, nor for its step', () => {
	const thread = new Thread();
	thread.work(5);
	thread.others(1);
	thread.turns.joined();
	thread.step(0);
	thread.work(3);
	assert.deepEqual(thread.rests, []);
});

test('heavy turns: there is a rest for a small request that came with a heavy one', () => {
	const thread = new Thread();
	thread.work(5);
	thread.others(0);
	thread.others(1);
	thread.turns.joined();
	thread.work(3);
	assert.deepEqual(thread.rests, [9]);
});

test('heavy turns: a rest ends when the request that it was for turns out to be heavy, and the work is done once', () => {
	const thread = new Thread();
	thread.work(5);
	thread.others(1);
	thread.work(3);
	thread.turns.joined();
	thread.work(0);
	assert.equal(thread.now, 9);
	thread.wake();
	assert.equal(thread.now, 9);
});
