/**
 * Reads streamed watch responses into memory, one at a time, for a listener within the process that decodes its responses. Such a listener must
 * watch a single key or request fragments, which bounds the size of each response.
 */
import type { StreamedMessage } from '../../protocol/interfaces/streamed-message.ts';
import { collectMessage } from '../../protocol/paged-messages.ts';

export class WholeResponses {
	readonly #deliver: (response: Uint8Array) => void;
	/** The response that is being read, and those behind it. The watch worker sends no further events until this queue is read. */
	readonly #queue: (Uint8Array | StreamedMessage)[] = [];

	constructor(deliver: (response: Uint8Array) => void) {
		this.#deliver = deliver;
	}

	add(response: Uint8Array | StreamedMessage): void {
		if (this.#queue.push(response) === 1) {
			this.#continue();
		}
	}

	#continue(): void {
		for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
			if (!(next instanceof Uint8Array)) {
				this.#read(next);
				return;
			}
			this.#queue.shift();
			this.#deliver(next);
		}
	}

	#read(message: StreamedMessage): void {
		collectMessage(message, (response) => {
			// After an error, the stream has ended, and reports that to its listener.
			if (typeof response !== 'number') {
				this.#queue[0] = response;
				this.#continue();
			}
		});
	}
}
