/**
 * Records the bytes that the other side sends during a TLS handshake, and reads its certificates from them.
 *
 * Node passes them from the TCP handle to OpenSSL in native code. Wrapping the socket in a JavaScript stream would expose them, but would slow the
 * connection for its whole life. Node's HTTP parser can take over the reads of a handle and give them back later, so it serves as a temporary tap.
 * These interfaces are undocumented. The trial handshake at each start (net/tls/trial-handshake.ts) uses them too, and reports if they fail.
 */
import type { X509Certificate } from 'node:crypto';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { certificatesSent } from './certificate-message.ts';
import { childrenOf, elementsIn } from './der.ts';
import { certificateFromDer } from './der-certificate.ts';

/** Whose bytes are recorded. `raw` is the connection on top of which a listener has created its TLS socket. */
type Source = { readonly sender: 'client'; readonly raw: Duplex } | { readonly sender: 'server' };

export interface RecordedChain {
	/** The sender has proved that it holds this certificate's key. */
	readonly leaf: X509Certificate;
	/** Returns the other certificates, encoded and unverified. Throws if they cannot be read. */
	readonly others: () => readonly Buffer[];
}

export interface Recording {
	readonly bytes: Buffer;
	/** The sender's handshake traffic secret (RFC 8446, section 7.1), which protects no application data. Null before TLS 1.3. */
	readonly secret: Buffer | null;
}

interface TlsHandle {
	readonly _parent: object;
	receive(bytes: Buffer): void;
	/** Unlike the socket's method, it adds no prefix to the session of a dialer. */
	getSession(): Buffer | undefined;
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

interface HttpCommon {
	readonly HTTPParser: { new (): Parser; readonly REQUEST: number; readonly kOnExecute: number };
}

/** OpenSSL limits the certificates to 100 KiB in total. Later bytes still reach OpenSSL, but are not recorded. */
const RECORDED_BYTES_MAX = 160 * 1_024;
/** Small, because a client that stalls holds its recording until the handshake times out. */
const GROWTH_FACTOR = 1.125;
const SECRET_LINES = { client: /^CLIENT_HANDSHAKE_TRAFFIC_SECRET \w+ (\w+)/, server: /^SERVER_HANDSHAKE_TRAFFIC_SECRET \w+ (\w+)/ } as const;
/** The field `peer` in OpenSSL's encoding of a session (ssl/ssl_asn1.c). */
const SESSION_PEER_TAG = 0xa3;

/** Must be called before `socket` has read anything. If the handshake completes, calls `done` before the earlier listeners of `secure`. */
export function recordHandshake(socket: TLSSocket, source: Source, done: (recording: Recording) => void): void {
	const raw = source.sender === 'client' ? source.raw : null;
	let bytes: Buffer = Buffer.alloc(0);
	let length = 0;
	let secret: Buffer | null = null;
	const record = (part: Buffer): void => {
		if (length + part.length > bytes.length && bytes.length < RECORDED_BYTES_MAX) {
			bytes = Buffer.concat([bytes], Math.min(Math.ceil(GROWTH_FACTOR * (length + part.length)), RECORDED_BYTES_MAX));
		}
		length += part.copy(bytes, length);
	};
	const onKey = (line: Buffer): void => {
		const hex = SECRET_LINES[source.sender].exec(line.toString('latin1'))?.[1];
		secret = hex === undefined ? secret : Buffer.from(hex, 'hex');
	};
	const untap = tapReads(handleOf(socket), record);
	const stop = (): void => {
		untap();
		raw?.off('data', record);
		socket.off('keylog', onKey).off('close', stop).off('secure', finish);
	};
	const finish = (): void => {
		stop();
		done({ bytes: bytes.subarray(0, length), secret });
	};
	if (raw !== null && raw.readableLength > 0) {
		// Node reads what the protocol sniffer has pushed back. Unlike `on`, this does not start the flow.
		raw.prependListener('data', record);
	}
	socket.on('keylog', onKey).on('close', stop).prependListener('secure', finish);
}

/** Returns null if the other side has sent no certificate. The leaf comes from OpenSSL's session, so that no misread recording can replace it. */
export function recordedChain(socket: TLSSocket, { bytes, secret }: Recording): RecordedChain | null {
	const peer = childrenOf(elementsIn(handleOf(socket).getSession() ?? Buffer.alloc(0))[0]).find(({ tag }) => tag === SESSION_PEER_TAG);
	if (peer === undefined) {
		return null;
	}
	const protection = secret === null ? null : { secret, suite: socket.getCipher().standardName };
	return { leaf: certificateFromDer(peer.content), others: () => certificatesSent(bytes, protection).slice(1) };
}

function handleOf(socket: TLSSocket): TlsHandle {
	return (socket as unknown as { readonly _handle: TlsHandle })._handle;
}

/** Returns the function that removes the tap, which must be called exactly once. Read errors and the end of the stream bypass the tap. */
function tapReads(handle: TlsHandle, onRead: (part: Buffer) => void): () => void {
	// Node has deprecated this module. It is loaded here, so that a process that records nothing works without it.
	const { HTTPParser } = process.getBuiltinModule('_http_common') as HttpCommon;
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
