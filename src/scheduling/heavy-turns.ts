/**
 * Turns of an api lane's thread for work that takes milliseconds: pages of large ranges and their way out, hashes, whole answers by HTTP/1.1. While nobody else asks anything
 * of the thread they follow on one another; else there is a rest after each, of a multiple of what it took, so that however much of such work is asked for, most of
 * the time is left to small requests, which come by several times each. It does not cut work into pieces. A member's own messages, such as heartbeats, are no
 * requests, but may be steps of one that another thread or member was asked: the rest then ends when no other step follows.
 *
 * On a busy machine a rest is much longer than it was meant to be. What others had beyond it counts for the next pieces: else they would get next to nothing.
 */

export interface TurnClock {
	now(): number;
	/** After what is ready to be read has been read. */
	soon(work: () => void): void;
	after(milliseconds: number, work: () => void): void;
}

/** isShared: others have asked something since the last piece, and may have to wait for this one. */
export type HeavyWork = (isShared: boolean) => void;

/** Of what the work took. */
const REST_FACTOR = 2;
/** The same for as long as requests follow on one another: each of their steps may meet a piece, and they have use for all of the thread. */
const BUSY_REST_FACTOR = 6;
const BUSY_MILLISECONDS = 1;
/** The loop's own turn takes less when there is nothing to do in it. */
const QUIET_MILLISECONDS = 0.2;
/** Rests are for the last of a long row. */
const TOOK_MILLISECONDS_MAX = 20;
/** A rest that is so much longer is as usual. */
const LATE_MILLISECONDS = 5;
/** From one step of a write to the next: a flush, or the answer of a member nearby. */
const STEP_MILLISECONDS = 4;

export const TURN_CLOCK: TurnClock = {
	now: () => performance.now(),
	soon: (work) => void setImmediate(work),
	after: (milliseconds, work) => void setTimeout(work, milliseconds),
};

export class HeavyTurns {
	readonly #clock: TurnClock;
	#endedAt = Number.NEGATIVE_INFINITY;
	/** What was done since others last had their turn. */
	#took = 0;
	/** Requests of others since. A pause alone says little: it may be the collector's. */
	#heard = 0;
	/** The messages under way are those of heavy work. */
	#isOwnStep = false;
	/** Milliseconds of rest in advance. */
	#rested = 0;
	/** How long after the last work the rest under way was meant to end; null: there is none. */
	#restMeant: number | null = null;
	/** Each ends the rest of one work. */
	readonly #resting = new Set<() => void>();
	/** When the thread last dealt with messages. */
	#steppedAt = Number.NEGATIVE_INFINITY;

	constructor(clock: TurnClock = TURN_CLOCK) {
		this.#clock = clock;
	}

	/** A request has come. */
	readonly heard = (): void => {
		this.#heard += 1;
	};

	/** The request at hand is heavy work, or waits for some: a rest would do nothing for it. */
	readonly joined = (): void => {
		this.#heard = Math.max(0, this.#heard - 1);
		this.#isOwnStep = true;
		if (!this.#isHeard) {
			for (const wake of this.#resting) {
				wake();
			}
		}
	};

	/** The thread has dealt with messages of its actors. */
	readonly stepped = (): void => {
		if (!this.#isOwnStep || this.#isHeard) {
			this.#steppedAt = this.#clock.now();
		}
		this.#isOwnStep = false;
	};

	get #isHeard(): boolean {
		return this.#heard > 0;
	}

	/** Since the last work ended. */
	get #hadOthers(): boolean {
		return this.#isHeard || this.#steppedAt > this.#endedAt;
	}

	/** The work is done in a later turn, once. */
	add(work: HeavyWork): void {
		this.#clock.soon(() => this.#letPass(work));
	}

	/** The same once so much time has passed; 0: in the next turns. */
	readonly later = (milliseconds: number, work: () => void): void => {
		if (milliseconds === 0) {
			this.add(work);
		} else {
			setTimeout(work, milliseconds).unref();
		}
	};

	/** What was asked meanwhile is read, but stands behind this work in the thread's line: it goes first. */
	#letPass(work: HeavyWork): void {
		if (this.#hadOthers) {
			this.#clock.soon(() => this.#maybeRun(work));
		} else {
			this.#maybeRun(work);
		}
	}

	#maybeRun(work: HeavyWork): void {
		const began = this.#clock.now();
		const gap = began - this.#endedAt;
		const wereOthers = this.#hadOthers && gap > QUIET_MILLISECONDS;
		const untilNextStep = this.#isHeard ? Number.POSITIVE_INFINITY : this.#steppedAt + STEP_MILLISECONDS - began;
		const rest = REST_FACTOR * this.#took - this.#rested;
		const left = gap < rest ? Math.min(rest - gap, untilNextStep) : this.#busyRest(began);
		if (wereOthers && left > 0) {
			this.#restMeant = Math.max(rest, gap + left);
			this.#rest(Math.ceil(left), work);
			return;
		}
		if (wereOthers) {
			const late = this.#restMeant === null ? 0 : gap - this.#restMeant - LATE_MILLISECONDS;
			this.#rested = Math.min(Math.max(0, -rest) + Math.max(0, late), REST_FACTOR * TOOK_MILLISECONDS_MAX);
		}
		this.#restMeant = null;
		this.#heard = 0;
		work(wereOthers);
		this.#endedAt = this.#clock.now();
		const took = this.#endedAt - began;
		this.#took = Math.min(wereOthers ? took : this.#took + took, TOOK_MILLISECONDS_MAX);
	}

	#rest(milliseconds: number, work: HeavyWork): void {
		const wake = (): void => {
			if (this.#resting.delete(wake)) {
				this.add(work);
			}
		};
		this.#resting.add(wake);
		this.#clock.after(milliseconds, wake);
	}

	/** How much longer than usual it rests before it looks again. */
	#busyRest(now: number): number {
		const isBusy = this.#isHeard && now - this.#steppedAt < BUSY_MILLISECONDS;
		return isBusy ? Math.min(BUSY_MILLISECONDS, BUSY_REST_FACTOR * this.#took - this.#rested - (now - this.#endedAt)) : 0;
	}
}
