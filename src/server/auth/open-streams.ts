/**
 * The streams of one API worker that go on delivering keys after their request was admitted. All of them are authorized again whenever the users or
 * roles have changed.
 *
 * Invariant: no stream delivers a write that follows the loss of its permission. The store commits a change of users or roles to LMDB before it
 * reports any later write, and `check` reads LMDB after the data has arrived and before it is sent.
 */
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { AuthReader } from './callers.ts';
import { isV2Only } from './v2-root.ts';

export interface Reauthorized {
	reauthorize(): void;
}

export interface OpenStreamsPorts {
	readonly worker: Pick<ApiWorker, 'isStopping'>;
	readonly readAuth: AuthReader;
	readonly later: (milliseconds: number, work: () => void) => void;
}

/** The poll only informs the clients of idle streams. */
const POLL_MILLISECONDS = 500;

export class OpenStreams {
	readonly #ports: OpenStreamsPorts;
	readonly #streams = new Set<Reauthorized>();
	#changes = -1;
	#isV2Only = false;
	#isPolling = false;

	constructor(ports: OpenStreamsPorts) {
		this.#ports = ports;
	}

	add(stream: Reauthorized): void {
		this.#streams.add(stream);
		this.#maybePoll();
	}

	delete(stream: Reauthorized): void {
		this.#streams.delete(stream);
	}

	check(): void {
		if (this.#streams.size === 0) {
			return;
		}
		const now = this.#ports.readAuth((auth) => ({ changes: auth.table.changes, isV2Only: isV2Only(auth) }));
		if (now.changes !== this.#changes || now.isV2Only !== this.#isV2Only) {
			this.#changes = now.changes;
			this.#isV2Only = now.isV2Only;
			for (const stream of this.#streams) {
				stream.reauthorize();
			}
		}
	}

	#maybePoll(): void {
		if (!this.#isPolling && this.#streams.size > 0) {
			this.#isPolling = true;
			this.#ports.later(POLL_MILLISECONDS, () => {
				this.#isPolling = false;
				if (!this.#ports.worker.isStopping) {
					this.check();
					this.#maybePoll();
				}
			});
		}
	}
}
