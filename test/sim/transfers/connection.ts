/** The client's end of a gRPC connection: HTTP/2 frames and flow control over a simulated socket. Its streams take turns to send. */
import { must } from '../../../src/base/assert.ts';
import { type FrameHead, FrameReader } from '../../../src/net/http2/frame-reader.ts';
import { FrameWriter } from '../../../src/net/http2/frame-writer.ts';
import { FLAG, FRAME, FRAME_BYTES_MAX, H2_ERROR, PREFACE, readUint31, SETTING, WINDOW_BYTES_DEFAULT } from '../../../src/net/http2/frames.ts';
import { HpackDecoder } from '../../../src/net/http2/hpack-decoder.ts';
import { literalFields } from '../../../src/net/http2/http-block.ts';
import { changeSettings, PEER_SETTINGS_DEFAULT } from '../../../src/net/http2/peer-settings.ts';
import { textOf } from '../history.ts';
import type { Process } from '../process.ts';
import { verify } from '../verdict.ts';
import { type Link, SimSocket } from './socket.ts';

export interface ConnectionOptions {
	readonly address: string;
	readonly workerId: number;
	readonly link: Link;
	readonly streamWindowBytes: number;
}

export interface Call {
	readonly path: string;
	readonly request: Uint8Array;
	/** If false, the client's side of the stream stays open after the request. */
	readonly isLastRequest: boolean;
	message(bytes: Uint8Array): void;
	/** The text is empty on success. */
	ended(errorText: string): void;
}

interface Stream {
	readonly id: number;
	readonly call: Call;
	unsent: Uint8Array;
	/** The send window, relative to the member's initial window. */
	credit: number;
	unacknowledgedBytes: number;
	/** The parts of the incomplete message. */
	parts: Uint8Array[];
	/** The bytes that are missing from the prefix, or from the message if `hasPrefix` is true. */
	missingBytes: number;
	hasPrefix: boolean;
}

export const CANCELED = 'canceled by the client';
export const CLOSED = 'connection closed';
export const RESET = 'stream reset';
const PREFIX_BYTES = 5;
const CONNECTION_WINDOW_BYTES = 2 ** 30;

export class Connection {
	readonly process: Process;
	readonly #options: ConnectionOptions;
	readonly #socket: SimSocket;
	readonly #writer = new FrameWriter();
	readonly #headers = new HpackDecoder();
	readonly #streams = new Map<number, Stream>();
	#settings = PEER_SETTINGS_DEFAULT;
	#sendWindow = WINDOW_BYTES_DEFAULT;
	#nextId = 1;
	/** If false, the application takes no responses, so streams get no more window. The transport still works. */
	isReading = true;

	constructor(options: ConnectionOptions, process: Process) {
		const { address, workerId, link, streamWindowBytes } = options;
		this.#options = options;
		this.process = process;
		const reader = new FrameReader();
		const received = (chunk: Uint8Array): void => {
			reader.read(chunk, { frame: (head, bytes, lo, hi) => this.#receive(head, bytes.subarray(lo, hi)) });
			this.#flush();
		};
		const mailbox = process.mailboxAt(`api/${workerId}`);
		this.#socket = new SimSocket(address, { timeline: process.timeline, mailbox, link, client: { received, sent: () => this.#flush() } });
		process.onApiWorker(workerId, ({ accept }) => accept(this.#socket));
		// Only a server's input starts with the preface, but the reader always expects it.
		received(PREFACE);
		this.#socket.toMember.push(PREFACE);
		this.#writer.settings([[SETTING.initialWindowSize, streamWindowBytes]]);
		this.#writer.windowUpdate(0, CONNECTION_WINDOW_BYTES);
		this.#flush();
	}

	get isBroken(): boolean {
		return this.#socket.destroyed || !this.process.isUp;
	}

	/** Returns a function that cancels the call. */
	start(call: Call): () => void {
		const id = this.#nextId;
		this.#nextId += 2;
		const token = this.process.memberContext.logins.tokenOf('root');
		const head = { ':method': 'POST', ':scheme': 'http', ':path': call.path, ':authority': 'member', 'content-type': 'application/grpc' };
		const fields = Object.entries({ ...head, te: 'trailers', ...(token === null ? {} : { token }) }).map(([name, value]) => ({ name, value }));
		this.#write({ type: FRAME.headers, flags: FLAG.endHeaders, streamId: id }, literalFields(fields));
		const unsent = Buffer.concat([new Uint8Array(PREFIX_BYTES), call.request]);
		unsent.writeUInt32BE(call.request.length, 1);
		const stream = { id, call, unsent, credit: 0, unacknowledgedBytes: 0, parts: [], missingBytes: PREFIX_BYTES, hasPrefix: false };
		this.#streams.set(id, stream);
		this.process.timeline.after(0, () => this.#flush());
		return () => {
			if (this.#streams.has(id)) {
				this.#writer.reset(id, H2_ERROR.cancel);
				this.#end(stream, CANCELED);
				this.#flush();
			}
		};
	}

	/** Must be called after a change of the link or of `isReading`. */
	resume(): void {
		for (const stream of this.#streams.values()) {
			this.#acknowledge(stream);
		}
		this.#flush();
		this.#socket.toMember.pump();
		this.#socket.toClient.pump();
	}

	close(): void {
		this.#socket.destroy();
		for (const stream of this.#streams.values()) {
			this.#end(stream, CLOSED);
		}
	}

	#write({ type, flags, streamId }: FrameHead, payload: Uint8Array): void {
		this.#writer.head(type, flags, streamId, payload.length);
		this.#writer.bytes(payload);
	}

	#flush(): void {
		const pipe = this.#socket.toMember;
		// A stream that has sent a frame moves to the end of the map, where this loop reaches it again.
		for (const stream of this.#streams.values()) {
			const bytes = Math.min(stream.unsent.length, FRAME_BYTES_MAX, this.#sendWindow, this.#settings.initialWindowBytes + stream.credit);
			if (bytes > 0 && this.#writer.length < pipe.freeBytes) {
				const flags = bytes === stream.unsent.length && stream.call.isLastRequest ? FLAG.endStream : 0;
				this.#write({ type: FRAME.data, flags, streamId: stream.id }, stream.unsent.subarray(0, bytes));
				stream.unsent = stream.unsent.subarray(bytes);
				stream.credit -= bytes;
				this.#sendWindow -= bytes;
				this.#streams.delete(stream.id);
				this.#streams.set(stream.id, stream);
			}
		}
		if (this.#writer.length > 0) {
			pipe.push(this.#writer.take());
		}
	}

	#receive({ type, flags, streamId }: FrameHead, payload: Uint8Array): void {
		const stream = this.#streams.get(streamId);
		if (streamId === 0) {
			this.#receiveControl(type, (flags & FLAG.ack) !== 0, payload);
		} else if (type === FRAME.headers) {
			this.#receiveHeaders(stream, payload);
		} else if (stream !== undefined && type === FRAME.data) {
			this.#receiveData(stream, payload);
		} else if (stream !== undefined && type === FRAME.windowUpdate) {
			stream.credit += readUint31(payload, 0);
		} else if (stream !== undefined && type === FRAME.rstStream) {
			this.#end(stream, RESET);
		}
	}

	#receiveControl(type: number, isAck: boolean, payload: Uint8Array): void {
		verify(type !== FRAME.goaway, 'valid HTTP/2', () => `${this.#options.address} received GOAWAY: ${textOf(payload.subarray(8))}`);
		if (type === FRAME.windowUpdate) {
			this.#sendWindow += readUint31(payload, 0);
		} else if (type === FRAME.settings && !isAck) {
			this.#settings = changeSettings(this.#settings, payload, 0, payload.length);
			this.#writer.head(type, FLAG.ack, 0, 0);
		} else if (type === FRAME.ping && !isAck) {
			this.#write({ type, flags: FLAG.ack, streamId: 0 }, payload);
		}
	}

	/** The block of a canceled stream must be decoded too, because it may change the HPACK table. */
	#receiveHeaders(stream: Stream | undefined, block: Uint8Array): void {
		const fields = new Map(must(this.#headers.decode(block, 0, block.length), 'a header list').map(({ name, value }) => [name, value]));
		const status = fields.get('grpc-status');
		if (stream !== undefined && status !== undefined) {
			verify(status !== '0' || !stream.hasPrefix, 'valid HTTP/2', () => `${stream.call.path} succeeded within a message`);
			this.#end(stream, status === '0' ? '' : decodeURIComponent(fields.get('grpc-message') || `status ${status}`));
		}
	}

	#receiveData(stream: Stream, payload: Uint8Array): void {
		stream.unacknowledgedBytes += payload.length;
		verify(stream.unacknowledgedBytes <= this.#options.streamWindowBytes, 'valid HTTP/2', () => `stream ${stream.id} exceeded its window`);
		this.#acknowledge(stream);
		let rest = payload;
		while (rest.length >= stream.missingBytes) {
			const whole = Buffer.concat([...stream.parts.splice(0), rest.subarray(0, stream.missingBytes)]);
			rest = rest.subarray(stream.missingBytes);
			stream.hasPrefix = !stream.hasPrefix;
			stream.missingBytes = stream.hasPrefix ? whole.readUInt32BE(1) : PREFIX_BYTES;
			if (!stream.hasPrefix) {
				stream.call.message(whole);
			}
		}
		stream.parts.push(rest);
		stream.missingBytes -= rest.length;
	}

	/** Like grpc-go, the client returns a quarter of the window at a time. */
	#acknowledge(stream: Stream): void {
		if (this.isReading && 4 * stream.unacknowledgedBytes >= this.#options.streamWindowBytes) {
			this.#writer.windowUpdate(stream.id, stream.unacknowledgedBytes);
			stream.unacknowledgedBytes = 0;
		}
	}

	#end({ id, call }: Stream, errorText: string): void {
		this.#streams.delete(id);
		this.process.memberContext.logins.failed('root', errorText);
		call.ended(errorText);
	}
}
