/**
 * Turns for work that nobody waits for. After each piece there is a moment in which the thread may turn to others; if it does, a rest of several times what
 * the piece took, since a writer who has his answer asks again at once, and would find the next piece there each time.
 */
import { performance } from 'node:perf_hooks';
import type { Turn } from '../ports/turn.ts';
import { TURN_CLOCK, type TurnClock } from './turn-clock.ts';

export interface ThreadClock extends Pick<TurnClock, 'soon' | 'after'> {
	/** Milliseconds that the thread has worked, whatever for. */
	worked(): number;
}

/** Of what the piece took. */
const REST_FACTOR = 4;
/** After a piece of large values, say: the whole must not take many times as long for them. */
const REST_MILLISECONDS_MAX = 5;
/** The timers themselves keep the thread busy for less. */
const QUIET_MILLISECONDS = 0.1;
const MOMENT_MILLISECONDS = 1;

const THREAD_CLOCK: ThreadClock = { ...TURN_CLOCK, worked: () => performance.eventLoopUtilization().active };

export function restingTurn(turn: Turn, clock: ThreadClock = THREAD_CLOCK): Turn {
	let took = 0;
	const piece = (work: () => void): void => {
		turn.run(() => {
			const began = clock.worked();
			work();
			took = clock.worked() - began;
		});
	};
	const begin = (work: () => void, since: number): void => {
		if (clock.worked() - since < QUIET_MILLISECONDS) {
			piece(work);
		} else {
			clock.after(Math.min(REST_MILLISECONDS_MAX, REST_FACTOR * took), () => piece(work));
		}
	};
	return {
		run: (work) =>
			// Behind the turn under way, whose end is no work of others.
			clock.soon(() => {
				const since = clock.worked();
				clock.after(MOMENT_MILLISECONDS, () => begin(work, since));
			}),
	};
}
