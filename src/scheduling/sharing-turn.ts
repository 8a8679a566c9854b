/**
 * Turns for pieces of work that somebody waits for, and that follow on one another. The host would do them for a whole turn, while nothing is read or written:
 * not even what they have made. Here the sockets come between two pieces. Pieces then have as much time as others had, so that they keep up with a busy thread.
 */
import type { Turn } from '../ports/turn.ts';
import { TURN_CLOCK, type TurnClock } from './turn-clock.ts';

/** After a stall, say. */
const SHARE_MILLISECONDS_MAX = 10;

export function sharingTurn(turn: Turn, clock: Pick<TurnClock, 'now' | 'soon'> = TURN_CLOCK): Turn {
	let until = Number.NEGATIVE_INFINITY;
	const afterOthers = (work: () => void, since: number): void =>
		turn.run(() => {
			const now = clock.now();
			until = now + Math.min(now - since, SHARE_MILLISECONDS_MAX);
			work();
		});
	return {
		run: (work) => {
			const now = clock.now();
			if (now < until) {
				turn.run(work);
			} else {
				clock.soon(() => afterOthers(work, now));
			}
		},
	};
}
