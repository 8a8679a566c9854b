/** Mock gRPC servers that drop every connection or call at one stage. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createHttp2Server, type ServerHttp2Stream } from 'node:http2';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { CertificateFiles } from './test-pki.ts';

export interface DroppingServer {
	readonly url: string;
	readonly close: () => void;
}

/** `drop` closes the connection after the data that was written so far. */
type CallStage = (stream: ServerHttp2Stream, drop: () => void) => void;

const HEADERS = { ':status': 200, 'content-type': 'application/grpc' };
const EMPTY_MESSAGE = Buffer.alloc(5);
/** The prefix announces 100 bytes. */
const HALF_MESSAGE = Buffer.from([0, 0, 0, 0, 100, 10, 0]);
const HALF_PAGE = 'HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\n{';
const EMPTY_SETTINGS_FRAME = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);

export const CALL_STAGES: Readonly<Record<string, CallStage>> = {
	'after the request': (_, drop) => drop(),
	'after the response headers': (stream, drop) => {
		stream.respond(HEADERS);
		setImmediate(drop);
	},
	'in the middle of a message': (stream, drop) => {
		stream.respond(HEADERS);
		stream.write(HALF_MESSAGE, drop);
	},
	'after a whole message': (stream, drop) => {
		stream.respond(HEADERS);
		stream.write(EMPTY_MESSAGE, drop);
	},
	'without trailers': (stream) => {
		stream.respond(HEADERS);
		stream.end(EMPTY_MESSAGE);
	},
};

export const CONNECTION_STAGES: Readonly<Record<string, (tls: { readonly cert: Buffer; readonly key: Buffer }) => Server>> = {
	'at accept': () => createServer((socket) => socket.destroy()),
	'during the handshake': () => createServer((socket) => socket.once('data', () => socket.end())),
	'after the handshake': (tls) => createTlsServer({ ...tls, ALPNProtocols: ['h2'] }, (socket) => socket.destroy()),
	'after the HTTP/2 settings': (tls) =>
		createTlsServer({ ...tls, ALPNProtocols: ['h2'] }, (socket) => socket.on('error', () => {}).end(EMPTY_SETTINGS_FRAME)),
};

/** Serves TLS. */
export function dropConnections(stage: (typeof CONNECTION_STAGES)[string], { cert, key }: CertificateFiles): Promise<DroppingServer> {
	return listen(stage({ cert: readFileSync(cert), key: readFileSync(key) }), 'https');
}

/** Serves plaintext. Calls of the method `served` succeed with an empty message. An HTTP/1.1 request gets the start of a response. */
export function dropCalls(stage: CallStage, served = ''): Promise<DroppingServer> {
	const serve = (socket: Socket): void => {
		socket.once('readable', () => {
			const first: Buffer = socket.read() ?? Buffer.alloc(0);
			socket.unshift(first);
			return first.toString().startsWith('PRI') ? serveGrpc(socket) : socket.resume().end(HALF_PAGE);
		});
	};
	const serveGrpc = (socket: Socket): void => {
		const server = createHttp2Server().on('stream', (stream: ServerHttp2Stream, headers) => {
			stream.on('error', () => {}).resume();
			if (headers[':path'] !== served) {
				return stage(stream, () => socket.destroy());
			}
			stream.respond(HEADERS, { waitForTrailers: true });
			stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(EMPTY_MESSAGE);
		});
		server.emit('connection', socket);
	};
	return listen(createServer(serve), 'http');
}

async function listen(server: Server, scheme: string): Promise<DroppingServer> {
	server.on('connection', (socket: Socket) => socket.on('error', () => {}).unref());
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return { url: `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => void server.close() };
}
