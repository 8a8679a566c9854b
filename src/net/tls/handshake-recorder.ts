/**
 * Records the bytes that a client sends during a TLS handshake.
 *
 * Node passes them from the TCP handle to OpenSSL in native code. Wrapping the socket in a JavaScript stream would expose them, but would slow the
 * connection for its whole life. Node's HTTP parser can take over the reads of a handle and give them back later, so it serves as a temporary tap.
 * These interfaces are undocumented. The trial handshake at each start (trial-handshake.ts) uses them too, and reports if they fail.
 */
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

export interface Recording {
	readonly bytes: Buffer;
	/** The client's handshake traffic secret (RFC 8446, section 7.1), which protects no application data. Null before TLS 1.3. */
	readonly secret: Buffer | null;
}

interface TlsHandle {
	readonly _parent: object;
	receive(bytes: Buffer): void;
}

interface Parser {
	[callback: number]: () => void;
	initialize(type: number, resource: object): void;
	execute(bytes: Buffer): unknown;
	consume(handle: object): void;
	unconsume(): void;
	getCurrentBuffer(): Buffer;
	close(): void;
}

const { HTTPParser } = process.getBuiltinModule('_http_common') as {
	readonly HTTPParser: { new (): Parser; readonly REQUEST: number; readonly kOnExecute: number };
};

/** OpenSSL limits the certificates to 100 KiB in total. Later bytes still reach OpenSSL, but are not recorded. */
const RECORDED_BYTES_MAX = 160 * 1_024;
const SECRET_LINE = /^CLIENT_HANDSHAKE_TRAFFIC_SECRET \w+ (\w+)/;

/** Must be called right after `socket` has been created on top of `raw`. Calls `done` if the handshake completes. */
export function recordHandshake(socket: TLSSocket, raw: Duplex, done: (recording: Recording) => void): void {
	let bytes: Buffer = Buffer.alloc(0);
	let length = 0;
	let secret: Buffer | null = null;
	const record = (part: Buffer): void => {
		if (length + part.length > bytes.length && bytes.length < RECORDED_BYTES_MAX) {
			bytes = Buffer.concat([bytes], Math.min(2 * (length + part.length), RECORDED_BYTES_MAX));
		}
		length += part.copy(bytes, length);
	};
	const onKey = (line: Buffer): void => {
		const hex = SECRET_LINE.exec(line.toString('latin1'))?.[1];
		secret = hex === undefined ? secret : Buffer.from(hex, 'hex');
	};
	const untap = tapReads((socket as unknown as { readonly _handle: TlsHandle })._handle, record);
	const stop = (): void => {
		untap();
		raw.off('data', record);
		socket.off('keylog', onKey).off('close', stop).off('secure', finish);
	};
	const finish = (): void => {
		stop();
		done({ bytes: bytes.subarray(0, length), secret });
	};
	if (raw.readableLength > 0) {
		// Node reads what the protocol sniffer has pushed back. Unlike `on`, this does not start the flow.
		raw.prependListener('data', record);
	}
	socket.on('keylog', onKey).on('close', stop).on('secure', finish);
}

/** Returns the function that removes the tap, which must be called exactly once. Read errors and the end of the stream bypass the tap. */
function tapReads(handle: TlsHandle, onRead: (part: Buffer) => void): () => void {
	const parser = new HTTPParser();
	parser.initialize(HTTPParser.REQUEST, {});
	// After one error, the parser interprets no further input.
	parser.execute(Buffer.of(0));
	parser[HTTPParser.kOnExecute] = () => {
		const part = parser.getCurrentBuffer();
		onRead(part);
		handle.receive(part);
	};
	parser.consume(handle._parent);
	return () => {
		parser.unconsume();
		// The parser may still be on the call stack.
		setImmediate(() => parser.close());
	};
}
