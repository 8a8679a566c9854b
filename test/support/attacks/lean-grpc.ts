/**
 * A minimal hand-written gRPC client with one connection and one call at a time. It creates almost no garbage, so that the measured latency is the
 * server's. Node's HTTP/2 client regularly pauses for tens of milliseconds to collect the garbage of its streams.
 */
import { connect, type Socket } from 'node:net';
import { HpackDecoder } from '../../../src/net/http2/hpack-decoder.ts';
import { RpcError } from '../clients/grpc-client.ts';
import { ACK, block, END_HEADERS, END_STREAM, field, frame, PREFACE, setting, TYPE, uint32 } from '../clients/h2-bytes.ts';

const UNAVAILABLE = 14;
const DEADLINE_EXCEEDED = 4;
const HEAD_BYTES = 9;
const PREFIX_BYTES = 5;
const WINDOW_BYTES = 2 ** 30;
const SETTING_WINDOW = 4;
/** Extra time after the server's deadline, for its response to arrive. */
const GRACE_MS = 500;

interface Call {
	readonly streamId: number;
	readonly timer: NodeJS.Timeout;
	body: Buffer;
	resolve(body: Buffer): void;
	reject(error: RpcError): void;
}

export class LeanGrpc {
	readonly #url: URL;
	readonly #headers: readonly Buffer[];
	#socket: Socket | null = null;
	#decoder = new HpackDecoder();
	#unread: Buffer = Buffer.alloc(0);
	#nextStreamId = 1;
	#call: Call | null = null;

	constructor(url: string, headers: Readonly<Record<string, string>> = {}) {
		this.#url = new URL(url);
		this.#headers = Object.entries(headers).map(([name, value]) => field(name, value));
	}

	/** Returns the response message. The previous call must have ended. */
	call(path: string, message: Uint8Array, deadlineMs: number): Promise<Buffer> {
		const socket = this.#socket ?? this.#open();
		const streamId = this.#nextStreamId;
		this.#nextStreamId += 2;
		return new Promise((resolve, reject) => {
			const timer = setTimeout(() => this.#fail(DEADLINE_EXCEEDED, `no response within ${deadlineMs} ms`), deadlineMs + GRACE_MS);
			this.#call = { streamId, timer, body: Buffer.alloc(0), resolve, reject };
			const head = block(path, field('te', 'trailers'), field('grpc-timeout', `${deadlineMs}m`), ...this.#headers);
			const request = Buffer.concat([Buffer.of(0), uint32(message.length), message]);
			socket.write(Buffer.concat([frame(TYPE.headers, END_HEADERS, streamId, head), frame(TYPE.data, END_STREAM, streamId, request)]));
		});
	}

	close(): void {
		this.#socket?.destroy();
	}

	#open(): Socket {
		const socket = connect({ host: this.#url.hostname, port: Number(this.#url.port), noDelay: true });
		this.#socket = socket;
		this.#decoder = new HpackDecoder();
		this.#unread = Buffer.alloc(0);
		this.#nextStreamId = 1;
		socket.write(
			Buffer.concat([PREFACE, frame(TYPE.settings, 0, 0, setting(SETTING_WINDOW, WINDOW_BYTES)), frame(TYPE.window, 0, 0, uint32(WINDOW_BYTES))]),
		);
		socket.on('data', (bytes: Buffer) => this.#read(bytes));
		socket.on('error', () => {});
		socket.on('close', () => {
			if (this.#socket === socket) {
				this.#fail(UNAVAILABLE, 'the connection was closed');
			}
		});
		return socket;
	}

	#read(bytes: Buffer): void {
		let unread = this.#unread.length === 0 ? bytes : Buffer.concat([this.#unread, bytes]);
		while (unread.length >= HEAD_BYTES && unread.length >= HEAD_BYTES + unread.readUIntBE(0, 3)) {
			const end = HEAD_BYTES + unread.readUIntBE(0, 3);
			this.#handleFrame(unread[3] as number, unread[4] as number, unread.subarray(HEAD_BYTES, end));
			unread = unread.subarray(end);
		}
		this.#unread = unread;
	}

	#handleFrame(type: number, flags: number, payload: Buffer): void {
		if (type === TYPE.headers) {
			const fields = this.#decoder.decode(payload, 0, payload.length) ?? [];
			if ((flags & END_STREAM) !== 0) {
				this.#finish(new Map(fields.map(({ name, value }) => [name, value])));
			}
		} else if (type === TYPE.data && this.#call !== null) {
			this.#call.body = Buffer.concat([this.#call.body, payload]);
		} else if (type === TYPE.reset || type === TYPE.goaway) {
			this.#fail(UNAVAILABLE, 'the stream was reset');
		} else if ((type === TYPE.settings || type === TYPE.ping) && (flags & ACK) === 0) {
			this.#socket?.write(frame(type, ACK, 0, type === TYPE.ping ? payload : undefined));
		}
	}

	#finish(trailers: ReadonlyMap<string, string>): void {
		const status = Number(trailers.get('grpc-status'));
		const call = this.#call;
		if (status !== 0 || call === null) {
			this.#end()?.reject(new RpcError(status, decodeURIComponent(trailers.get('grpc-message') ?? '')));
			return;
		}
		this.#end();
		call.resolve(call.body.subarray(PREFIX_BYTES));
	}

	/** Fails the current call and drops the connection. The next call reconnects. */
	#fail(status: number, message: string): void {
		const socket = this.#socket;
		this.#socket = null;
		socket?.destroy();
		this.#end()?.reject(new RpcError(status, `${this.#url.host}: ${message}`));
	}

	#end(): Call | null {
		const call = this.#call;
		this.#call = null;
		clearTimeout(call?.timer);
		return call;
	}
}
