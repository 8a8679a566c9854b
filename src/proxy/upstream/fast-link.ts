/**
 * A minimal HTTP/2 client for small unary calls to one member. It exists because node:http2 is several times slower at forwarding these calls. Large
 * requests go through clients/library/channel.ts instead, as do all calls while this client is disconnected.
 */

import { connect, isIP, type Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { concatBytes } from '../../base/bytes.ts';
import { SMALL_MESSAGE_BYTES_MAX } from '../../base/limits.ts';
import { NumberMap } from '../../base/number-map.ts';
import { readUint32 } from '../../base/uint48.ts';
import { decodeText, PREFIX_BYTES, statusError } from '../../clients/library/connection.ts';
import { GRPC, RpcError } from '../../clients/library/rpc-error.ts';
import { hostPortOf } from '../../net/bind-url.ts';
import { type FrameHead, FrameReader, type FrameSink } from '../../net/http2/frame-reader.ts';
import { FrameWriter } from '../../net/http2/frame-writer.ts';
import { FLAG, FRAME, FRAME_BYTES_MAX, H2_ERROR, PREFACE, readUint31, SETTING, WINDOW_BYTES_DEFAULT } from '../../net/http2/frames.ts';
import { HeaderAssembly } from '../../net/http2/header-assembly.ts';
import { HpackDecoder } from '../../net/http2/hpack-decoder.ts';
import { changeSettings, PEER_SETTINGS_DEFAULT } from '../../net/http2/peer-settings.ts';
import { dialTls } from '../../net/trust/dial.ts';
import { DETAILS_TRAILER } from '../../protocol/etcdpb/status-details.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { type RangeMemory, WINDOW_BYTES_MAX, WINDOW_BYTES_MIN } from './range-memory.ts';
import type { RelayedMessage } from './relayed-message.ts';

export type Cancelable = Pick<RpcCall, 'onCanceled'>;

export type UpstreamResponse = Uint8Array | RelayedMessage;

/** What the member sends for a range is wasted if the read is deferred, so the ranges of a burst start with this window. */
const NARROW_WINDOW_BYTES = SMALL_MESSAGE_BYTES_MAX + PREFIX_BYTES;
/** All other calls start with this window, which saves a round trip for most large responses. */
const WIDE_WINDOW_BYTES = WINDOW_BYTES_MIN + PREFIX_BYTES;
/** The number of calls in flight from which a range counts as part of a burst. */
const BURST_CALLS_MIN = 32;
const CONNECTION_WINDOW_BYTES = 2 * WINDOW_BYTES_MAX;
/** A response that waits for its client holds a page of this connection's share on the member. Beyond this many, reads are deferred (range-memory.ts). */
const PACED_RESPONSES_MAX = 1;
const CONNECT_MILLISECONDS = 2_000;
/** Longer than etcd's default --grpc-keepalive-min-time of 5 s. */
const PING_MILLISECONDS = 6_000;
const PING_TIMEOUT_MILLISECONDS = 2_000;
const PING_BYTES = 8;
const PRIORITY_BYTES = 5;
const STREAM_ID_LAST = 2 ** 30;
const PAIR_BYTES = 6;

class PendingCall {
	readonly resolve: (response: UpstreamResponse) => void;
	readonly reject: (error: RpcError) => void;
	readonly parts: Uint8Array[] = [];
	/** The bytes that the member may still send, unless the response is relayed. */
	window: number;
	/** Null unless this is a range whose size is still unknown. */
	memory: RangeMemory | null;
	relay: RelayedMessage | null = null;
	status = -1;
	text = '';
	details = '';

	constructor(resolve: (response: UpstreamResponse) => void, reject: (error: RpcError) => void, memory: RangeMemory | null, window: number) {
		this.window = window;
		this.memory = memory;
		this.resolve = resolve;
		this.reject = reject;
	}
}

export class FastLink implements FrameSink {
	readonly #endpoint: string;
	/** Called once, when the connection closes or stops accepting calls. */
	readonly #onEnded: () => void;
	readonly #socket: Socket;
	readonly #reader = new FrameReader();
	readonly #writer = new FrameWriter();
	readonly #decoder = new HpackDecoder();
	readonly #calls = new NumberMap<PendingCall>();
	readonly #timer: NodeJS.Timeout;
	readonly #connectTimer: NodeJS.Timeout;
	#onOpened = (): void => {};
	/** Resolves once the connection accepts calls, or has failed. */
	readonly opened = new Promise<void>((resolve) => {
		this.#onOpened = resolve;
	});
	#paced: readonly RelayedMessage[] = [];
	#assembly: HeaderAssembly | null = null;
	#settings = PEER_SETTINGS_DEFAULT;
	#streamsMax = Number.POSITIVE_INFINITY;
	/** The connection's send window. */
	#window = WINDOW_BYTES_DEFAULT;
	/** Bytes received on the connection since its last WINDOW_UPDATE. */
	#used = 0;
	#lastId = -1;
	#isReady = false;
	#isRetired = false;
	#isFlushing = false;
	#isPingPending = false;

	constructor(endpoint: URL, tls: ConnectionOptions | null, onEnded: () => void) {
		this.#endpoint = endpoint.origin;
		this.#onEnded = onEnded;
		const address = hostPortOf(endpoint);
		this.#socket =
			endpoint.protocol === 'https:'
				? dialTls({
						...tls,
						...address,
						...(isIP(address.host) === 0 ? { servername: address.host } : {}),
						ALPNProtocols: ['h2'],
					})
				: connect(address);
		this.#socket.setNoDelay(true);
		this.#socket.on('error', () => this.#socket.destroy());
		this.#socket.on('end', () => this.#socket.destroy());
		this.#socket.on('close', () => this.#closed());
		this.#socket.on('data', (chunk: Uint8Array) => this.#read(chunk));
		this.#connectTimer = setTimeout(() => this.#socket.destroy(), CONNECT_MILLISECONDS);
		this.#timer = setInterval(() => this.#ping(), PING_MILLISECONDS).unref();
		// The frame reader is written for servers. Feed it the client preface that it expects.
		this.#reader.read(PREFACE, this);
		this.#writer.bytes(PREFACE);
		this.#writer.settings([
			[SETTING.enablePush, 0],
			[SETTING.initialWindowSize, NARROW_WINDOW_BYTES],
		]);
		this.#writer.windowUpdate(0, CONNECTION_WINDOW_BYTES - WINDOW_BYTES_DEFAULT);
		this.#flushSoon();
	}

	/** Returns null if the call cannot be sent now. `head` is an HPACK block. On failure, RpcError.outcome shows whether a retry is safe. */
	tryUnary(head: Uint8Array, request: Uint8Array, cancelable: Cancelable | null, memory: RangeMemory | null): Promise<UpstreamResponse> | null {
		const bytes = PREFIX_BYTES + request.length;
		const isFull = this.#calls.size >= this.#streamsMax || bytes > this.#window || bytes > this.#settings.initialWindowBytes;
		if (!this.#isReady || this.#isRetired || isFull || bytes > FRAME_BYTES_MAX || head.length > FRAME_BYTES_MAX) {
			return null;
		}
		this.#lastId += 2;
		const id = this.#lastId;
		const writer = this.#writer;
		writer.head(FRAME.headers, FLAG.endHeaders, id, head.length);
		writer.bytes(head);
		const isNarrow = memory !== null && memory.deferral === null && (memory.isThrottled || this.#calls.size >= BURST_CALLS_MIN);
		const window = isNarrow ? NARROW_WINDOW_BYTES : WIDE_WINDOW_BYTES;
		if (!isNarrow) {
			writer.windowUpdate(id, WIDE_WINDOW_BYTES - NARROW_WINDOW_BYTES);
		}
		writer.head(FRAME.data, FLAG.endStream, id, bytes);
		writer.uint8(0);
		writer.uint32(request.length);
		writer.bytes(request);
		this.#window -= bytes;
		this.#flushSoon();
		if (id >= STREAM_ID_LAST) {
			this.#retire();
		}
		cancelable?.onCanceled?.(() => this.#cancel(id));
		return new Promise((resolve, reject) => this.#calls.set(id, new PendingCall(resolve, reject, memory, window)));
	}

	/** Cancels the ranges of a client connection whose responses have not begun (range-reads.ts). */
	recall(connection: object): void {
		for (const id of this.#calls.keys()) {
			if (this.#calls.get(id)?.memory?.maybeRecall(connection) === true) {
				this.#cancel(id);
			}
		}
	}

	/** Stops accepting calls, and closes the connection once all calls in flight have finished. */
	retire(): void {
		this.#retire();
		this.#closeIfDrained();
	}

	close(): void {
		this.#socket.destroy();
	}

	frame({ type, flags, streamId }: FrameHead, bytes: Uint8Array, lo: number, hi: number): void {
		switch (type) {
			case FRAME.data:
				this.#onData(streamId, flags, bytes, lo, hi);
				break;
			case FRAME.headers:
				this.#onHeaders(streamId, flags, bytes, lo, hi);
				break;
			case FRAME.continuation:
				this.#assembly?.push(bytes.subarray(lo, hi));
				if ((flags & FLAG.endHeaders) !== 0 && this.#assembly !== null) {
					const { block, flags: first } = this.#assembly;
					this.#assembly = null;
					this.#onBlock(streamId, first, block, 0, block.length);
				}
				break;
			case FRAME.settings:
				this.#onSettings(flags, bytes, lo, hi);
				break;
			case FRAME.rstStream:
				this.#fail(streamId, 'the member reset the stream', readUint32(bytes, lo) === H2_ERROR.refusedStream);
				break;
			case FRAME.ping:
				if ((flags & FLAG.ack) === 0) {
					this.#writer.head(FRAME.ping, FLAG.ack, 0, PING_BYTES);
					this.#writer.bytes(bytes, lo, hi);
					this.#flushSoon();
				}
				break;
			case FRAME.goaway:
				this.#onGoAway(readUint31(bytes, lo));
				break;
			case FRAME.windowUpdate:
				this.#window += streamId === 0 ? readUint31(bytes, lo) : 0;
				break;
			default:
		}
	}

	#read(chunk: Uint8Array): void {
		this.#isPingPending = false;
		try {
			this.#reader.read(chunk, this);
		} catch {
			// Close the connection on a protocol error. Pending calls fail with an unknown outcome.
			this.#socket.destroy();
		}
	}

	#onData(streamId: number, flags: number, bytes: Uint8Array, lo: number, hi: number): void {
		const padding = (flags & FLAG.padded) === 0 ? 0 : 1 + (bytes[lo] as number);
		this.#used += hi - lo;
		if (2 * this.#used >= CONNECTION_WINDOW_BYTES) {
			this.#writer.windowUpdate(0, this.#used);
			this.#used = 0;
			this.#flushSoon();
		}
		const call = this.#calls.get(streamId);
		if (call === undefined) {
			return;
		}
		const piece = padding === 0 ? bytes.subarray(lo, hi) : bytes.subarray(lo + 1, hi - padding + 1);
		if (call.relay !== null) {
			call.relay.push(piece, padding);
		} else {
			call.parts.push(piece);
			call.window -= hi - lo;
			if (call.memory !== null) {
				this.#admit(streamId, call, call.memory);
			} else if (2 * call.window <= WIDE_WINDOW_BYTES) {
				this.#grant(streamId, WINDOW_BYTES_MAX);
				call.window += WINDOW_BYTES_MAX;
			}
		}
		if ((flags & FLAG.endStream) !== 0) {
			this.#end(streamId, call);
		}
	}

	/** Relays, collects or cancels the response to a range, as soon as its size has arrived. */
	#admit(streamId: number, call: PendingCall, memory: RangeMemory): void {
		const start = call.parts.length === 1 ? (call.parts[0] as Uint8Array) : concatBytes(call.parts);
		if (start.length < PREFIX_BYTES) {
			return;
		}
		call.memory = null;
		const bytes = readUint32(start, 1);
		if (start[0] !== 0 || bytes <= SMALL_MESSAGE_BYTES_MAX) {
			return;
		}
		const grant = (increment: number): void => this.#grant(streamId, increment);
		const cancel = (): void => this.#cancel(streamId);
		this.#paced = this.#paced.filter(({ isPaced }) => isPaced);
		const invitedBytes = start.length - PREFIX_BYTES + call.window;
		const admitted = memory.admit({ bytes, invitedBytes, grant, cancel }, this.#paced.length < PACED_RESPONSES_MAX);
		if (admitted === 'deferred') {
			cancel();
		} else if (admitted !== 'whole') {
			this.#paced = [...this.#paced, admitted];
			call.relay = admitted;
			admitted.push(start.subarray(PREFIX_BYTES), 0);
			call.parts.length = 0;
			call.resolve(admitted);
		}
	}

	#grant(streamId: number, increment: number): void {
		this.#writer.windowUpdate(streamId, increment);
		this.#flushSoon();
	}

	#onHeaders(streamId: number, flags: number, bytes: Uint8Array, lo: number, hi: number): void {
		const padding = (flags & FLAG.padded) === 0 ? 0 : 1 + (bytes[lo] as number);
		const start = lo + (padding === 0 ? 0 : 1) + ((flags & FLAG.priority) === 0 ? 0 : PRIORITY_BYTES);
		const end = padding === 0 ? hi : hi - padding + 1;
		if ((flags & FLAG.endHeaders) === 0) {
			this.#assembly = new HeaderAssembly(streamId, flags, 0);
			this.#assembly.push(bytes.subarray(start, end));
		} else {
			this.#onBlock(streamId, flags, bytes, start, end);
		}
	}

	#onBlock(streamId: number, flags: number, bytes: Uint8Array, lo: number, hi: number): void {
		// Decode even if the call has ended, because the block updates the HPACK dynamic table.
		const fields = this.#decoder.decode(bytes, lo, hi) ?? [];
		const call = this.#calls.get(streamId);
		if (call === undefined) {
			return;
		}
		for (const { name, value } of fields) {
			if (name === 'grpc-status') {
				call.status = Number(value);
			} else if (name === 'grpc-message') {
				call.text = decodeText(value);
			} else if (name === DETAILS_TRAILER) {
				call.details = value;
			}
		}
		if ((flags & FLAG.endStream) !== 0) {
			this.#end(streamId, call);
		}
	}

	#end(streamId: number, call: PendingCall): void {
		this.#calls.delete(streamId);
		this.#closeIfDrained();
		if (call.relay !== null) {
			call.relay.end(call.status === GRPC_OK);
			return;
		}
		if (call.status !== GRPC_OK) {
			call.reject(call.status === -1 ? this.#lost('the call ended without a status', false) : statusError(call.status, call));
			return;
		}
		const whole = call.parts.length === 1 ? (call.parts[0] as Uint8Array) : concatBytes(call.parts);
		if (whole.length < PREFIX_BYTES || whole[0] !== 0 || readUint32(whole, 1) !== whole.length - PREFIX_BYTES) {
			call.reject(new RpcError(GRPC.internal, `${this.#endpoint}: a response of ${whole.length} bytes is not exactly one gRPC message`, 'unknown'));
		} else {
			call.resolve(whole.subarray(PREFIX_BYTES));
		}
	}

	#onSettings(flags: number, bytes: Uint8Array, lo: number, hi: number): void {
		if ((flags & FLAG.ack) !== 0) {
			return;
		}
		this.#settings = changeSettings(this.#settings, bytes, lo, hi);
		for (let at = lo; at < hi; at += PAIR_BYTES) {
			if (bytes[at] === 0 && bytes[at + 1] === SETTING.maxConcurrentStreams) {
				this.#streamsMax = readUint32(bytes, at + 2);
			}
		}
		this.#isReady = true;
		this.#onOpened();
		clearTimeout(this.#connectTimer);
		this.#writer.head(FRAME.settings, FLAG.ack, 0, 0);
		this.#flushSoon();
	}

	/** The member has not processed any stream with an ID above `lastId`, so those calls are safe to retry. */
	#onGoAway(lastId: number): void {
		this.#retire();
		for (const id of this.#calls.keys()) {
			if (id > lastId) {
				this.#fail(id, 'the member is not accepting new calls', true);
			}
		}
		this.#closeIfDrained();
	}

	#cancel(streamId: number): void {
		const call = this.#calls.get(streamId);
		if (call !== undefined) {
			this.#calls.delete(streamId);
			this.#writer.reset(streamId, H2_ERROR.cancel);
			this.#flushSoon();
			call.reject(new RpcError(GRPC.cancelled, 'the call was canceled'));
			this.#closeIfDrained();
		}
	}

	#fail(streamId: number, why: string, isUnsent: boolean): void {
		const call = this.#calls.get(streamId);
		this.#calls.delete(streamId);
		call?.relay?.end(false);
		call?.reject(this.#lost(why, isUnsent));
		this.#closeIfDrained();
	}

	#lost(why: string, isUnsent: boolean): RpcError {
		return new RpcError(GRPC.unavailable, `${this.#endpoint}: ${why}`, isUnsent ? 'unsent' : 'unknown');
	}

	#retire(): void {
		if (!this.#isRetired) {
			this.#isRetired = true;
			this.#onEnded();
		}
	}

	#closeIfDrained(): void {
		if (this.#isRetired && this.#calls.size === 0) {
			this.#socket.end();
		}
	}

	#closed(): void {
		this.#onOpened();
		clearTimeout(this.#connectTimer);
		clearInterval(this.#timer);
		this.#retire();
		for (const id of this.#calls.keys()) {
			this.#fail(id, 'the connection closed before the response arrived', false);
		}
	}

	/** Pings the member while calls are pending, and closes the connection on a timeout. Otherwise calls to a dead host would wait forever. */
	#ping(): void {
		if (this.#calls.size === 0) {
			return;
		}
		this.#isPingPending = true;
		setTimeout(() => {
			if (this.#isPingPending) {
				this.#socket.destroy();
			}
		}, PING_TIMEOUT_MILLISECONDS).unref();
		this.#writer.head(FRAME.ping, 0, 0, PING_BYTES);
		this.#writer.bytes(new Uint8Array(PING_BYTES));
		this.#flushSoon();
	}

	/** Defers the socket write to a microtask, so that all frames queued before then share one write. */
	#flushSoon(): void {
		if (!this.#isFlushing) {
			this.#isFlushing = true;
			queueMicrotask(() => {
				this.#isFlushing = false;
				const bytes = this.#writer.take();
				if (!this.#socket.destroyed && this.#socket.writable) {
					this.#socket.write(bytes);
					if (this.#socket.writableLength === 0) {
						this.#writer.giveBack(bytes);
					}
				}
			});
		}
	}
}

const GRPC_OK = 0;
