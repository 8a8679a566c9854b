/** Deletes the store's older generations (directories) once every API and watch worker has confirmed that it has opened the current one. */
import { assert } from '../../base/assert.ts';
import { postToAll } from '../actor.ts';
import type { StorePorts, WorkerCounts } from './ports.ts';

export class ReaderMoves {
	readonly #workers: WorkerCounts;
	readonly #ports: StorePorts;
	/** Counts over all moves, because a snapshot can be installed before the workers have confirmed the previous move. */
	#unconfirmed = 0;
	#afterCopy: (() => void) | null = null;

	constructor(workers: WorkerCounts, ports: StorePorts) {
		this.#workers = workers;
		this.#ports = ports;
	}

	/** Moves the workers to a defragmented copy. `announce` must report the new generation to them. */
	toCopy(announce: () => void, done: () => void): void {
		assert(this.#afterCopy === null, 'the workers are still moving to the previous copy');
		this.#afterCopy = done;
		// An API worker that first saw the generation in a `settled` message would take it for a snapshot, and give up its proposals.
		this.#request('api', this.#workers.apiWorkers);
		announce();
		this.#request('watch', this.#workers.watchWorkers);
	}

	/** Must be called after an installed snapshot has been announced to the workers. */
	toSnapshot(): void {
		this.#request('api', this.#workers.apiWorkers);
		this.#request('watch', this.#workers.watchWorkers);
	}

	confirmed(): void {
		assert(this.#unconfirmed > 0, 'a worker confirmed a move that was not requested');
		this.#unconfirmed -= 1;
		if (this.#unconfirmed === 0) {
			const done = this.#afterCopy;
			this.#afterCopy = null;
			this.#ports.environment.dropOlderGenerations();
			done?.();
		}
	}

	#request(actor: 'api' | 'watch', workers: number): void {
		const { outbox, environment } = this.#ports;
		this.#unconfirmed += workers;
		postToAll(outbox, actor, { kind: 'store_moved', generation: environment.generation }, workers);
	}
}
