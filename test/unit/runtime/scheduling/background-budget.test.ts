import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackgroundBudget } from '../../../../src/runtime/scheduling/background-budget.ts';

/** A thread with a manual clock. */
class Thread {
	now = 0;
	worked = 0;
	readonly slices: (readonly [string, number])[] = [];
	readonly timers: (() => void)[] = [];
	readonly pauses: number[] = [];
	readonly budget = new BackgroundBudget(
		{ run: (work) => work() },
		{ now: () => this.now, worked: () => this.worked, after: (milliseconds, work) => this.pauses.push(milliseconds) + this.timers.push(work) },
	);

	job(name: string, slices: number, isWriteHeavy = false): void {
		(isWriteHeavy ? this.budget.writeHeavy : this.budget).run(() => {
			const began = this.now;
			this.budget.begin();
			while (!this.budget.isSpent()) {
				this.now += 0.25;
				this.worked += 0.25;
			}
			this.slices.push([name, this.now - began]);
			if (slices > 1) {
				this.job(name, slices - 1, isWriteHeavy);
			}
		});
	}

	/** Ends the pause after `milliseconds`, during which the thread was busy or idle. */
	pause(milliseconds: number, isBusy: boolean): void {
		this.now += milliseconds;
		this.worked += isBusy ? milliseconds : 0;
		this.timers.shift()?.();
	}
}

test('background budget: all jobs share it, one slice after each pause, and no timer is left when they are done', () => {
	const thread = new Thread();
	thread.job('a', 3);
	thread.job('b', 1);
	const timers = [1, 2, 3, 4].map(() => {
		thread.pause(1, false);
		return thread.timers.length;
	});
	assert.deepEqual([thread.slices.map(([name]) => name).join(''), timers], ['abaa', [1, 1, 1, 0]]);
});

for (const [what, milliseconds, isBusy, expected] of [
	['an idle thread', 1, false, 1],
	['a thread with short requests', 1, true, 0.5],
	['a saturated thread, of which it gets a quarter,', 12, true, 4],
	['a thread that has stalled', 1_000, true, 10],
] as const) {
	test(`background budget: a slice on ${what} takes ${expected} ms`, () => {
		const thread = new Thread();
		thread.job('a', 1);
		thread.pause(milliseconds, isBusy);
		assert.deepEqual(thread.slices, [['a', expected]]);
	});
}

for (const [isWriteHeavy, expected] of [
	[true, [1, 6, 1]],
	[false, [1, 1, 1]],
] as const) {
	test(`background budget: before, under and after load, the pauses are ${expected.join(', ')} ms (write-heavy: ${isWriteHeavy})`, () => {
		const thread = new Thread();
		thread.job('a', 1_000, isWriteHeavy);
		const pauseAfter = (isBusy: boolean) => {
			for (let i = 0; i < 150; i++) {
				thread.pause(1, isBusy);
			}
			return thread.pauses.at(-1);
		};
		assert.deepEqual([false, true, false].map(pauseAfter), expected);
	});
}

test('background budget: a short slice ends after 1 ms on a saturated thread', () => {
	const thread = new Thread();
	thread.pause(12, true);
	thread.budget.begin(true);
	const isSpent = [0.75, 0.25].map((milliseconds) => {
		thread.now += milliseconds;
		return thread.budget.isSpent();
	});
	assert.deepEqual(isSpent, [false, true]);
});
