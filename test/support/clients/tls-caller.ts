/** Makes one raw connection to a TLS port, and returns what was received until it closed, along with the client address that the server saw. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';

export interface CallResult {
	/** All received data as text, decrypted if the connection used TLS. */
	readonly response: string;
	/** The address:port of the client side. */
	readonly local: string;
	readonly session: Buffer | null;
	readonly isResumed: boolean;
}

const REQUEST = 'GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n';
const RESPONSE_TIMEOUT_MS = 20_000;

/** Sends a request over TLS. A connection error does not reject: the result then has the data that arrived before the error. */
export async function callTls(port: number, options: ConnectionOptions): Promise<CallResult> {
	const raw = connect({ host: '127.0.0.1', port });
	await once(raw, 'connect');
	const local = `127.0.0.1:${raw.localPort}`;
	const socket = connectTls({ socket: raw, servername: 'localhost', ALPNProtocols: ['http/1.1', 'h2'], ...options });
	let session: Buffer | null = null;
	socket.on('session', (given: Buffer) => {
		session = given;
	});
	let isResumed = false;
	socket.once('secureConnect', () => {
		isResumed = socket.isSessionReused();
		socket.write(REQUEST);
	});
	const response = await untilClosed(socket);
	return { response, local, session, isResumed };
}

/** Sends a request without TLS. */
export async function callPlaintext(port: number, request = REQUEST): Promise<CallResult> {
	const socket = connect({ host: '127.0.0.1', port });
	await once(socket, 'connect');
	const local = `127.0.0.1:${socket.localPort}`;
	socket.write(request);
	return { response: await untilClosed(socket), local, session: null, isResumed: false };
}

function untilClosed(socket: Socket): Promise<string> {
	return new Promise((resolve) => {
		let text = '';
		const timer = setTimeout(() => socket.destroy(), RESPONSE_TIMEOUT_MS);
		socket.on('data', (part: Buffer) => {
			text += part.toString('latin1');
		});
		socket.on('error', () => {});
		socket.on('end', () => socket.end());
		socket.once('close', () => {
			clearTimeout(timer);
			resolve(text);
		});
	});
}
