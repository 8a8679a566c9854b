/**
 * Delays the requests of a watch stream that refer to the current revision, until the leader has the writes that followers have acknowledged
 * (actors/api/promise-barrier.ts). At most one request waits. The stream's next request ends the wait, which keeps the requests in order.
 */
import type { AfterPromises, ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';

export class WatchBarrier {
	readonly #worker: Pick<ApiWorker, 'awaitPromises'>;
	readonly #clock: Clock;
	#waiting: AfterPromises | null = null;
	/** After a wait, the stream is exempt for the same duration. Under writes, a client could otherwise create only one watch per RTT. */
	#exemptUntil = 0;

	constructor(worker: Pick<ApiWorker, 'awaitPromises'>, clock: Clock) {
		this.#worker = worker;
		this.#clock = clock;
	}

	/** The caller must first release the previous request. */
	run(request: AfterPromises): void {
		const began = this.#clock();
		if (began < this.#exemptUntil) {
			request(null);
			return;
		}
		this.#waiting = request;
		this.#worker.awaitPromises((revision) => {
			if (this.#waiting !== request) {
				return;
			}
			if (revision !== null) {
				const now = this.#clock();
				this.#exemptUntil = now + (now - began);
			}
			this.#waiting = null;
			request(revision);
		});
	}

	/** Runs the waiting request now, if there is one. */
	release(): void {
		const request = this.#waiting;
		this.#waiting = null;
		request?.(null);
	}
}
