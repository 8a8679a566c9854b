/**
 * Writes one WebSocket frame (RFC 6455, 5.2) in several parts, directly to the socket. The ws package can only send whole frames. It also responds to
 * the client's ping and close frames by itself, so those responses are postponed until the frame is complete.
 */
import type { Socket } from 'node:net';

/** The methods of ws that write control frames. */
export interface ControlFrames {
	pong(data?: Buffer, mask?: boolean, done?: () => void): void;
	close(code?: number, reason?: Buffer): void;
}

const FINAL_TEXT = 0x81;
/** These values of the length field mean that the length follows in 16 or 64 bits. */
const LENGTH_16 = 126;
const LENGTH_64 = 127;

export class WebSocketFrames {
	readonly #socket: Socket;
	readonly #controls: ControlFrames;
	#isInFrame = false;
	/** Only the latest ping needs a pong (RFC 6455, 5.5.3). */
	#pong: Parameters<ControlFrames['pong']> | null = null;
	#close: Parameters<ControlFrames['close']> | null = null;

	constructor(webSocket: ControlFrames, socket: Socket) {
		this.#socket = socket;
		this.#controls = { pong: webSocket.pong.bind(webSocket), close: webSocket.close.bind(webSocket) };
		webSocket.pong = (...pong) => {
			const [, , supersededDone] = this.#pong ?? [];
			supersededDone?.();
			this.#pong = pong;
			this.#maybeSendControls();
		};
		webSocket.close = (...close) => {
			this.#close ??= close;
			this.#maybeSendControls();
		};
	}

	get isInFrame(): boolean {
		return this.#isInFrame;
	}

	/** Starts a frame with a whole text message of this size. */
	begin(bytes: number): void {
		this.#isInFrame = true;
		this.#socket.write(headOf(bytes));
	}

	write(text: string, isLast: boolean): void {
		this.#socket.write(text);
		this.#isInFrame = !isLast;
		this.#maybeSendControls();
	}

	#maybeSendControls(): void {
		if (this.#isInFrame) {
			return;
		}
		if (this.#pong !== null) {
			this.#controls.pong(...this.#pong);
			this.#pong = null;
		}
		if (this.#close !== null) {
			this.#controls.close(...this.#close);
			this.#close = null;
		}
	}
}

function headOf(bytes: number): Buffer {
	if (bytes < LENGTH_16) {
		return Buffer.of(FINAL_TEXT, bytes);
	}
	if (bytes < 2 ** 16) {
		return Buffer.of(FINAL_TEXT, LENGTH_16, bytes >>> 8, bytes & 0xff);
	}
	const length = Buffer.alloc(8);
	length.writeBigUInt64BE(BigInt(bytes));
	return Buffer.of(FINAL_TEXT, LENGTH_64, ...length);
}
