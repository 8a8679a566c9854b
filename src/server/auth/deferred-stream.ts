/** Defers opening a stream until an asynchronous check completes. Messages received meanwhile are buffered and replayed. */
import { CODES } from '../../base/error-codes.ts';
import type { RpcStream, RpcStreamEvents } from '../../protocol/interfaces/rpc-engine.ts';

const MESSAGES_MAX = 1_024;
const BYTES_MAX = 2 ** 20;

export function openDeferred<Found>(
	stream: RpcStream,
	find: (done: (found: Found) => void) => void,
	serve: (stream: RpcStream, found: Found) => RpcStreamEvents,
): RpcStreamEvents {
	const deferred = new DeferredStream(stream);
	find((found) => deferred.begin(() => serve(stream, found)));
	return deferred;
}

class DeferredStream implements RpcStreamEvents {
	readonly #stream: RpcStream;
	#events: RpcStreamEvents | null = null;
	#messages: Uint8Array[] = [];
	#bytes = 0;
	#isHalfClosed = false;
	#isOver = false;

	constructor(stream: RpcStream) {
		this.#stream = stream;
	}

	begin(open: () => RpcStreamEvents): void {
		if (this.#isOver) {
			return;
		}
		const events = open();
		this.#events = events;
		for (const message of this.#messages.splice(0)) {
			events.message(message);
		}
		if (this.#isHalfClosed) {
			events.halfClosed();
		}
	}

	message(bytes: Uint8Array): void {
		if (this.#events !== null) {
			this.#events.message(bytes);
			return;
		}
		this.#bytes += bytes.length;
		if (this.#messages.length < MESSAGES_MAX && this.#bytes <= BYTES_MAX) {
			this.#messages.push(bytes);
		} else if (!this.#isOver) {
			this.#isOver = true;
			this.#messages = [];
			this.#stream.end(CODES.too_many_requests.grpc, CODES.too_many_requests.text);
		}
	}

	halfClosed(): void {
		this.#isHalfClosed = true;
		this.#events?.halfClosed();
	}

	drained(): void {
		this.#events?.drained();
	}

	canceled(): void {
		this.#isOver = true;
		this.#events?.canceled();
	}
}
