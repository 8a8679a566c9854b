/** A client that keeps the HTTP chunks or WebSocket frames of a response apart. Ordinary clients join them. It shares no code with the server. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { eventually } from '../eventually.ts';

/** The first byte of an unfragmented WebSocket frame. */
export const WEBSOCKET = { text: 0x81, close: 0x88, ping: 0x89, pong: 0x8a } as const;
const UPGRADE = 'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n';

/** One chunk or frame. */
export interface Unit {
	/** The first byte of a frame. Null for a chunk. */
	readonly type: number | null;
	readonly text: string;
}

/** Returns the first unit and its size with the framing, or null if it is incomplete. */
type Parser = (bytes: Buffer) => (Unit & { readonly bytes: number }) | null;

export class RawStream {
	readonly socket: Socket;
	readonly #parse: Parser;
	readonly #units: Unit[] = [];
	#unparsed: Buffer[] = [];

	/** Sends a POST if there is a body, and otherwise a GET. Resolves when the response headers have arrived. */
	static http(url: string, { body = '', accept = '*/*' } = {}): Promise<RawStream> {
		const rest = `Accept: ${accept}\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
		return new RawStream(new URL(url), { method: body === '' ? 'GET' : 'POST', rest }, parseChunk).#waitForHead();
	}

	static async webSocket(url: string, { body }: { readonly body: string }): Promise<RawStream> {
		const stream = await new RawStream(new URL(url), { method: 'GET', rest: `${UPGRADE}\r\n` }, parseFrame).#waitForHead();
		stream.send(WEBSOCKET.text, body);
		return stream;
	}

	private constructor(url: URL, request: { readonly method: string; readonly rest: string }, parse: Parser) {
		this.#parse = parse;
		this.socket = connect(Number(url.port), url.hostname).unref();
		this.socket.on('data', (bytes: Buffer) => this.#unparsed.push(bytes)).on('error', () => {});
		this.socket.write(`${request.method} ${url.pathname}${url.search} HTTP/1.1\r\nHost: ${url.host}\r\n${request.rest}`);
	}

	/** Sends a WebSocket frame with a mask of zeros. */
	send(type: number, text = ''): void {
		const payload = Buffer.from(text);
		const length = payload.length < 126 ? [0x80 | payload.length] : [0x80 | 126, payload.length >>> 8, payload.length & 0xff];
		this.socket.write(Buffer.of(type, ...length, 0, 0, 0, 0, ...payload));
	}

	/** Returns all units once one of them matches, and closes the connection. */
	async readUntil(isLast: (unit: Unit) => boolean): Promise<readonly Unit[]> {
		await eventually(() => this.#parseAll().some(isLast), { what: 'the last chunk or frame' });
		this.socket.destroy();
		return this.#units;
	}

	async #waitForHead(): Promise<RawStream> {
		await eventually(() => Buffer.concat(this.#unparsed).includes('\r\n\r\n'), { what: 'the response headers' });
		const bytes = Buffer.concat(this.#unparsed);
		this.#unparsed = [bytes.subarray(bytes.indexOf('\r\n\r\n') + 4)];
		return this;
	}

	#parseAll(): readonly Unit[] {
		let bytes = Buffer.concat(this.#unparsed);
		for (let unit = this.#parse(bytes); unit !== null; unit = this.#parse(bytes)) {
			this.#units.push(unit);
			bytes = bytes.subarray(unit.bytes);
		}
		this.#unparsed = [bytes];
		return this.#units;
	}
}

function parseChunk(bytes: Buffer): ReturnType<Parser> {
	const lo = bytes.indexOf('\r\n') + 2;
	const hi = lo + Number.parseInt(bytes.toString('latin1', 0, lo), 16);
	if (lo < 2 || bytes.length < hi + 2) {
		return null;
	}
	assert.equal(bytes.toString('latin1', hi, hi + 2), '\r\n', 'a chunk does not have its announced size');
	return { type: null, text: bytes.toString('utf8', lo, hi), bytes: hi + 2 };
}

function parseFrame(bytes: Buffer): ReturnType<Parser> {
	const [type = 0, short = 0] = bytes;
	const lo = { 126: 4, 127: 10 }[short] ?? 2;
	if (bytes.length < lo) {
		return null;
	}
	const hi = lo + (lo === 2 ? short : Number.parseInt(bytes.toString('hex', 2, lo), 16));
	return bytes.length < hi ? null : { type, text: bytes.toString('utf8', lo, hi), bytes: hi };
}
