/**
 * Writes the messages of one gateway call as JSON, in order. A large message is transcoded in parts as the client reads it, because its text could
 * exceed the maximum length of a string. Later messages and the end of the call wait behind it. The service's flow control bounds that queue.
 */
import type { ResponseLoad } from '../../protocol/interfaces/response-load.ts';
import type { Failure } from './failures.ts';
import type { BytesEncoding } from './from-json.ts';
import type { GatewayMethod } from './methods.ts';
import type { Envelope, PartSink, Sink } from './sinks.ts';
import { messageToJson, messageToJsonParts } from './to-json.ts';

export interface WriterOptions {
	readonly method: GatewayMethod;
	readonly encoding: BytesEncoding;
}

export interface WriterPorts {
	readonly sink: Sink;
	readonly pieces: PartSink;
	readonly load: ResponseLoad;
}

/** Up to this many bytes are transcoded ahead of the client. */
const AHEAD_BYTES_MAX = 4 * 2 ** 20;
const NO_ENVELOPE: Envelope = { before: '', after: '' };
const RESULT_ENVELOPE: Envelope = { before: '{"result":', after: '}' };

export class ResponseWriter {
	readonly #options: WriterOptions;
	readonly #ports: WriterPorts;
	/** Each queued write yields false if it must wait for the client. */
	#queue: Iterator<boolean, void>[] = [];
	/** Stops counting a queued message against the memory budget. One entry per message, oldest first. */
	readonly #releases: (() => void)[] = [];
	/** Bytes of the messages that were written since the sink last accepted more. */
	#aheadBytes = 0;

	constructor(options: WriterOptions, ports: WriterPorts) {
		this.#options = options;
		this.#ports = ports;
	}

	get hasQueue(): boolean {
		return this.#queue.length > 0;
	}

	/** Returns false to signal backpressure. */
	message(bytes: Uint8Array): boolean {
		const { method, encoding } = this.#options;
		if (this.#queue.length === 0 && this.#aheadBytes + bytes.length <= AHEAD_BYTES_MAX) {
			const isWritable = this.#ports.sink.message(messageToJson(method.response, bytes, encoding), bytes);
			this.#aheadBytes = isWritable ? 0 : this.#aheadBytes + bytes.length;
			return isWritable;
		}
		this.#ports.load.track(bytes.length, { once: (_event, release) => this.#releases.push(release) });
		return this.#queue.push(this.#writeParts(bytes)) === 1 && this.#run();
	}

	end(failure: Failure): void {
		if (this.#queue.length === 0) {
			this.#ports.sink.end(failure);
		} else {
			this.#queue.push(this.#writeEnd(failure));
		}
	}

	/** Called when the connection has sent its buffered data. Returns true if no message is left in the queue. */
	resume(): boolean {
		this.#aheadBytes = 0;
		return this.#run();
	}

	/** Called when the client has disconnected. */
	discard(): void {
		this.#queue = [];
		for (const release of this.#releases.splice(0)) {
			release();
		}
	}

	/** Returns true if the queue has become empty. */
	#run(): boolean {
		for (let write = this.#queue[0]; write !== undefined; write = this.#queue[0]) {
			const step = write.next();
			if (step.done === true) {
				this.#queue.shift();
			} else if (!step.value) {
				return false;
			}
		}
		return true;
	}

	*#writeParts(bytes: Uint8Array): Generator<boolean, void> {
		const { method, encoding } = this.#options;
		const { pieces } = this.#ports;
		const { before, after } = pieces.envelopeOf?.(bytes) ?? (method.shape === 'unary' ? NO_ENVELOPE : RESULT_ENVELOPE);
		let prefix = before;
		for (const text of messageToJsonParts(method.response, bytes, encoding)) {
			yield pieces.part(prefix + text, false);
			prefix = '';
		}
		this.#releases.shift()?.();
		yield pieces.part(after, true);
	}

	*#writeEnd(failure: Failure): Generator<boolean, void> {
		this.#ports.sink.end(failure);
		yield true;
	}
}
