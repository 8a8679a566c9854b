/**
 * Validates and dispatches the incoming frames of one connection (RFC 9113, section 6). A connection error is thrown as an H2ConnectionError.
 * http2/connection.ts catches it and closes the connection. Stream errors are handled in http2/requests.ts.
 */
import { H2_CONNECTION_WINDOW_BYTES, READ_CHECK_BYTES, READ_CHECK_FRAMES } from '../../../base/limits.ts';
import type { FloodGuard } from '../../../net/http2/flood-guard.ts';
import type { FrameHead, FrameSink } from '../../../net/http2/frame-reader.ts';
import { FLAG, FRAME, H2_ERROR, H2ConnectionError, readUint31 } from '../../../net/http2/frames.ts';
import { HeaderAssembly } from '../../../net/http2/header-assembly.ts';
import { changeSettings, PEER_SETTINGS_DEFAULT } from '../../../net/http2/peer-settings.ts';
import { ReceiveWindow } from '../../../net/http2/receive-window.ts';
import type { H2Requests } from './requests.ts';
import type { StreamPorts } from './stream-ports.ts';

export interface FramesPorts extends StreamPorts {
	readonly requests: H2Requests;
	readonly floods: FloodGuard;
	/** `first` is the first byte of the payload, which identifies the ping. */
	pingAcked(first: number): void;
}

const PING_BYTES = 8;
const PRIORITY_BYTES = 5;

export class H2Frames implements FrameSink {
	readonly #ports: FramesPorts;
	readonly #window = new ReceiveWindow(H2_CONNECTION_WINDOW_BYTES);
	#settings = PEER_SETTINGS_DEFAULT;
	/** Set between a HEADERS frame and its last CONTINUATION frame. */
	#assembly: HeaderAssembly | null = null;
	#hasSettings = false;
	/** Frames since the clock was last read. */
	#framesSinceCheck = 0;
	#isAcknowledged = false;

	constructor(ports: FramesPorts) {
		this.#ports = ports;
	}

	/** True once the client has sent its SETTINGS and acknowledged ours. */
	get isAcknowledged(): boolean {
		return this.#isAcknowledged;
	}

	/** True if the time slice is over. To save time, the clock is not read after every small frame. */
	shouldYield(bytes: number): boolean {
		if (!this.#ports.backlog.isEmpty) {
			return true;
		}
		this.#framesSinceCheck += 1;
		if (this.#framesSinceCheck < READ_CHECK_FRAMES && bytes < READ_CHECK_BYTES) {
			return false;
		}
		this.#framesSinceCheck = 0;
		return this.#ports.backlog.isSliceOver();
	}

	/** When the incomplete header block began, or infinity if there is none. */
	get assemblyBeganAt(): number {
		return this.#assembly?.beganAt ?? Number.POSITIVE_INFINITY;
	}

	/** Releases the incomplete header block. */
	dropAssembly(): void {
		if (this.#assembly !== null) {
			this.#ports.ledger.bufferedChanged(-this.#assembly.bytes);
			this.#assembly = null;
		}
	}

	frame(head: FrameHead, bytes: Uint8Array, lo: number, hi: number): void {
		const { type, streamId } = head;
		if (this.#assembly !== null && (type !== FRAME.continuation || streamId !== this.#assembly.streamId)) {
			throw new H2ConnectionError(H2_ERROR.protocol, 'header block interrupted by another frame');
		}
		if (!this.#hasSettings && type !== FRAME.settings) {
			throw new H2ConnectionError(H2_ERROR.protocol, 'the first frame is not SETTINGS');
		}
		switch (type) {
			case FRAME.data:
				this.#onData(head, bytes, lo, hi);
				break;
			case FRAME.headers:
				this.#onHeaders(head, bytes, lo, hi);
				break;
			case FRAME.continuation:
				this.#onContinuation(head, bytes, lo, hi);
				break;
			case FRAME.rstStream:
				expectLength(hi - lo, 4, 'RST_STREAM');
				this.#ports.requests.reset(streamId);
				break;
			case FRAME.settings:
				this.#onSettings(head, bytes, lo, hi);
				break;
			case FRAME.ping:
				this.#onPing(head, bytes, lo, hi);
				break;
			case FRAME.windowUpdate:
				expectLength(hi - lo, 4, 'WINDOW_UPDATE');
				this.#onWindowUpdate(streamId, readUint31(bytes, lo));
				break;
			case FRAME.pushPromise:
				throw new H2ConnectionError(H2_ERROR.protocol, 'PUSH_PROMISE from a client');
			default:
				this.#onIgnoredFrame(head, hi - lo);
		}
	}

	#onData({ streamId, flags }: FrameHead, bytes: Uint8Array, lo: number, hi: number): void {
		expectStream(streamId, 'DATA');
		if (!this.#window.take(hi - lo)) {
			throw new H2ConnectionError(H2_ERROR.flowControl, 'DATA exceeds the flow control window of the connection');
		}
		const increment = this.#window.refill(this.#ports.floods.now);
		if (increment > 0) {
			this.#ports.outbox.control((writer) => writer.windowUpdate(0, increment));
		}
		const padding = paddingOf(flags, bytes, lo, hi);
		const start = padding === 0 ? lo : lo + 1;
		this.#ports.requests.data(streamId, flags, bytes, start, padding === 0 ? hi : hi - padding + 1, hi - lo);
	}

	#onHeaders({ streamId, flags }: FrameHead, bytes: Uint8Array, lo: number, hi: number): void {
		expectStream(streamId, 'HEADERS');
		const padding = paddingOf(flags, bytes, lo, hi);
		const start = lo + (padding === 0 ? 0 : 1) + ((flags & FLAG.priority) === 0 ? 0 : PRIORITY_BYTES);
		const end = padding === 0 ? hi : hi - padding + 1;
		if (start > end) {
			throw new H2ConnectionError(H2_ERROR.frameSize, 'HEADERS too short for its flags');
		}
		if ((flags & FLAG.endHeaders) === 0) {
			this.#assembly = new HeaderAssembly(streamId, flags, this.#ports.floods.now);
			this.#assemble(this.#assembly, bytes.subarray(start, end));
		} else {
			this.#ports.requests.headers(streamId, flags, bytes, start, end);
		}
	}

	#onContinuation({ flags }: FrameHead, bytes: Uint8Array, lo: number, hi: number): void {
		const assembly = this.#assembly;
		if (assembly === null) {
			throw new H2ConnectionError(H2_ERROR.protocol, 'CONTINUATION without HEADERS');
		}
		this.#assemble(assembly, bytes.subarray(lo, hi));
		if ((flags & FLAG.endHeaders) !== 0) {
			const { block } = assembly;
			this.dropAssembly();
			this.#ports.requests.headers(assembly.streamId, assembly.flags, block, 0, block.length);
		}
	}

	#assemble(assembly: HeaderAssembly, part: Uint8Array): void {
		const fits = this.#ports.ledger.bufferedChanged(part.length);
		assembly.push(part);
		if (!fits) {
			throw new H2ConnectionError(H2_ERROR.enhanceYourCalm, 'too many incomplete requests');
		}
	}

	#onSettings({ streamId, flags }: FrameHead, bytes: Uint8Array, lo: number, hi: number): void {
		expectConnection(streamId, 'SETTINGS');
		this.#ports.floods.settings();
		if ((flags & FLAG.ack) !== 0) {
			expectLength(hi - lo, 0, 'SETTINGS ACK');
			if (!this.#hasSettings) {
				throw new H2ConnectionError(H2_ERROR.protocol, 'SETTINGS ACK before SETTINGS');
			}
			this.#isAcknowledged = true;
			return;
		}
		this.#hasSettings = true;
		const windowBytes = this.#settings.initialWindowBytes;
		this.#settings = changeSettings(this.#settings, bytes, lo, hi);
		if (this.#settings.initialWindowBytes !== windowBytes) {
			this.#ports.floods.resized(this.#ports.requests.size);
		}
		if (!this.#ports.outbox.changeSettings(this.#settings, this.#ports.requests.calls)) {
			throw new H2ConnectionError(H2_ERROR.flowControl, 'flow control window overflow');
		}
		this.#ports.outbox.control((writer) => writer.head(FRAME.settings, FLAG.ack, 0, 0));
	}

	#onPing({ streamId, flags }: FrameHead, bytes: Uint8Array, lo: number, hi: number): void {
		expectConnection(streamId, 'PING');
		expectLength(hi - lo, PING_BYTES, 'PING');
		if ((flags & FLAG.ack) !== 0) {
			this.#ports.floods.control();
			this.#ports.pingAcked(bytes[lo] as number);
			return;
		}
		this.#ports.outbox.control((writer) => {
			writer.head(FRAME.ping, FLAG.ack, 0, PING_BYTES);
			writer.bytes(bytes, lo, hi);
		});
		this.#ports.floods.ping();
	}

	#onWindowUpdate(streamId: number, increment: number): void {
		this.#ports.floods.window(increment);
		if (streamId !== 0) {
			this.#ports.requests.windowUpdate(streamId, increment);
		} else if (increment === 0) {
			throw new H2ConnectionError(H2_ERROR.protocol, 'WINDOW_UPDATE with an increment of 0');
		} else if (!this.#ports.outbox.grow(increment)) {
			throw new H2ConnectionError(H2_ERROR.flowControl, 'flow control window overflow');
		}
	}

	/** GOAWAY, PRIORITY and unknown frame types have no effect, but count toward the flood limit. */
	#onIgnoredFrame({ type, streamId }: FrameHead, length: number): void {
		this.#ports.floods.control();
		if (type === FRAME.goaway) {
			expectConnection(streamId, 'GOAWAY');
		} else if (type === FRAME.priority) {
			expectStream(streamId, 'PRIORITY');
			expectLength(length, PRIORITY_BYTES, 'PRIORITY');
		}
	}
}

/** Returns the padding length including the Pad Length byte, or 0 if the frame is not padded. */
function paddingOf(flags: number, bytes: Uint8Array, lo: number, hi: number): number {
	if ((flags & FLAG.padded) === 0) {
		return 0;
	}
	const padding = 1 + (lo < hi ? (bytes[lo] as number) : 0);
	if (lo === hi || padding > hi - lo) {
		throw new H2ConnectionError(H2_ERROR.protocol, 'padding exceeds the frame length');
	}
	return padding;
}

function expectLength(length: number, expected: number, what: string): void {
	if (length !== expected) {
		throw new H2ConnectionError(H2_ERROR.frameSize, `${what} has an invalid length of ${length} bytes`);
	}
}

function expectStream(streamId: number, what: string): void {
	if (streamId === 0) {
		throw new H2ConnectionError(H2_ERROR.protocol, `${what} on stream 0`);
	}
}

function expectConnection(streamId: number, what: string): void {
	if (streamId !== 0) {
		throw new H2ConnectionError(H2_ERROR.protocol, `${what} on stream ${streamId}`);
	}
}
