/** A gRPC stream over raw HTTP/2 whose flow-control windows the test opens explicitly. */
import { RawCaller } from '../../unit/server/transport/http2/raw-connection.ts';
import { block, END_HEADERS, END_STREAM, frame, setting, TYPE, uint32 } from './h2-bytes.ts';

const INITIAL_WINDOW_SIZE = 4;
const CONNECTION_WINDOW_BYTES = 65_535;
const PREFIX_BYTES = 5;

export class WindowedConnection {
	readonly caller: RawCaller;
	/** The bytes that the server may still send on the connection. */
	window = CONNECTION_WINDOW_BYTES;
	readonly #streams = new Map<number, WindowedStream>();
	#initialWindow: number;

	constructor(port: number, initialWindow: number) {
		this.#initialWindow = initialWindow;
		this.caller = RawCaller.open(port, setting(INITIAL_WINDOW_SIZE, initialWindow));
		this.caller.socket.on('data', () => this.#dispatch());
	}

	open(path: string, onMessage: (message: Buffer) => void): WindowedStream {
		const stream = new WindowedStream(this.caller, 2 * this.#streams.size + 1, onMessage);
		stream.window = this.#initialWindow;
		this.#streams.set(stream.id, stream);
		this.caller.send(frame(TYPE.headers, END_HEADERS, stream.id, block(path)));
		return stream;
	}

	grant(bytes: number): void {
		this.window += bytes;
		this.caller.send(frame(TYPE.window, 0, 0, uint32(bytes)));
	}

	/** Changes the window of every open stream by the difference, which can make it negative (RFC 9113, 6.9.2). */
	setInitialWindow(bytes: number): void {
		for (const stream of this.#streams.values()) {
			stream.window += bytes - this.#initialWindow;
		}
		this.#initialWindow = bytes;
		this.caller.send(frame(TYPE.settings, 0, 0, setting(INITIAL_WINDOW_SIZE, bytes)));
	}

	#dispatch(): void {
		for (const { type, flags, streamId, payload } of this.caller.frames.splice(0)) {
			const stream = this.#streams.get(streamId);
			if (type === TYPE.data) {
				this.window -= payload.length;
				stream?.receive(payload);
			} else if (stream !== undefined && (type === TYPE.reset || (type === TYPE.headers && (flags & END_STREAM) !== 0))) {
				stream.isEnded = true;
			}
		}
	}
}

export class WindowedStream {
	readonly id: number;
	/** The bytes that the server may still send on this stream. */
	window = 0;
	isEnded = false;
	readonly #caller: RawCaller;
	readonly #onMessage: (message: Buffer) => void;
	#parts: Buffer[] = [];
	#bytes = 0;
	#neededBytes = PREFIX_BYTES;

	constructor(caller: RawCaller, id: number, onMessage: (message: Buffer) => void) {
		this.#caller = caller;
		this.id = id;
		this.#onMessage = onMessage;
	}

	send(message: Uint8Array): void {
		this.#caller.send(frame(TYPE.data, 0, this.id, Buffer.concat([Buffer.of(0), uint32(message.length), message])));
	}

	grant(bytes: number): void {
		this.window += bytes;
		this.#caller.send(frame(TYPE.window, 0, this.id, uint32(bytes)));
	}

	receive(payload: Buffer): void {
		this.window -= payload.length;
		this.#parts.push(payload);
		this.#bytes += payload.length;
		while (this.#bytes >= this.#neededBytes) {
			let buffered = this.#parts.length === 1 ? (this.#parts[0] as Buffer) : Buffer.concat(this.#parts);
			this.#neededBytes = PREFIX_BYTES + buffered.readUInt32BE(1);
			if (buffered.length >= this.#neededBytes) {
				this.#onMessage(buffered.subarray(PREFIX_BYTES, this.#neededBytes));
				buffered = buffered.subarray(this.#neededBytes);
				this.#neededBytes = PREFIX_BYTES;
			}
			this.#parts = [buffered];
			this.#bytes = buffered.length;
		}
	}
}
