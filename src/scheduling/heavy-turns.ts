/** The fair queue, as the API worker's entry point takes it. */
import { fairQueue } from './fair-queue.ts';

export class HeavyTurns {
	readonly later = fairQueue.later;
	readonly stepped = null;
}
