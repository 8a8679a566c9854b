/** The HTTP/1.1 server of the client port: limits, timeouts and shutdown, but no routes. It gets its connections from protocol-sniffer.ts. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { SLOWLORIS_GROUPS } from '../../../base/limits.ts';
import { isWebSocketUpgrade, responseFor } from '../../../net/listeners/upgrades.ts';
import type { UpgradeHandler } from '../../gateway/websocket-bridge.ts';
import { budgetBody, type ChangeArrivingBytes } from '../../http/body.ts';
import type { ConnectionLoad } from '../limits/large-responses.ts';
import { type Reader, SlowReaders } from '../limits/slow-readers.ts';
import { Http1Scheduler } from './request-scheduler.ts';
import { SlowlorisGuard } from './slowloris-guard.ts';

/** `requestMilliseconds` limits the time to receive a request's body. It does not limit the response, so long polls are unaffected. */
export interface Http1Options {
	readonly headersMilliseconds: number;
	readonly requestMilliseconds: number;
	/** Limit on unsent response bytes over all connections. Above it, the slowest readers are disconnected. */
	readonly unsentMax?: number | undefined;
	/** If absent, the total size of incomplete request bodies is not limited. */
	readonly changeArriving?: ChangeArrivingBytes;
	/** Called when a connection is closed for abuse. */
	readonly blame?: (socket: Socket) => void;
	/** Reports the size of a connection's pending large responses, and whether other requests from its address are waiting for them. */
	readonly largeResponses?: { of(socket: Socket): Pick<ConnectionLoad, 'bytes' | 'isBlockingOthers'> } | undefined;
	/** Handles WebSocket upgrades. If absent, an upgrade request is treated as an ordinary request. */
	readonly handleUpgrade?: UpgradeHandler | null;
}

const HEADER_BYTES_MAX = 16 * 2 ** 10;
const HEADERS_MAX = 100;
/** No idle timeout, as in etcd. If the server closed a connection just as a request was sent, the client could not tell if it had been executed. */
const IDLE_MILLISECONDS_MAX = 0;
const CLOSE_MILLISECONDS_MAX = 2_000;
const CHECK_MILLISECONDS = 1_000;
const SLOWLORIS_CHECK_MILLISECONDS = CHECK_MILLISECONDS / SLOWLORIS_GROUPS;

export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => void;

export class ClientHttp1 {
	readonly #server: Server;
	readonly #sockets = new Set<Socket>();
	readonly #slowReaders: SlowReaders;
	readonly #largeResponses: Http1Options['largeResponses'];
	readonly #slowloris = new SlowlorisGuard();
	readonly #timers: readonly NodeJS.Timeout[];
	#closing = false;

	constructor(options: Http1Options, handle: HttpHandler) {
		const { blame = () => {}, changeArriving = () => true, largeResponses, unsentMax } = options;
		this.#largeResponses = largeResponses;
		const scheduler = new Http1Scheduler(handle, blame);
		this.#server = createServer({
			maxHeaderSize: HEADER_BYTES_MAX,
			headersTimeout: options.headersMilliseconds,
			requestTimeout: options.requestMilliseconds,
			keepAliveTimeout: IDLE_MILLISECONDS_MAX,
			connectionsCheckingInterval: Math.min(1_000, options.headersMilliseconds),
			shouldUpgradeCallback: (request) => options.handleUpgrade != null && isWebSocketUpgrade(request),
		});
		this.#server.maxHeadersCount = HEADERS_MAX;
		this.#server.on('request', (request: IncomingMessage, response: ServerResponse) => {
			this.#slowloris.requestReceived(request.socket);
			response.shouldKeepAlive &&= !this.#closing;
			budgetBody(response, changeArriving);
			scheduler.add(response);
		});
		this.#server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
			if (this.#closing || scheduler.isBusy(socket)) {
				socket.destroy();
			} else {
				const response = responseFor(request);
				budgetBody(response, changeArriving);
				options.handleUpgrade?.(request, response, head);
			}
		});
		// This server is handed its sockets and never listens. Emit the event anyway, because node:http enforces timeouts only after it.
		this.#server.emit('listening');
		this.#slowReaders = new SlowReaders(unsentMax);
		this.#timers = [
			setInterval(() => this.#slowReaders.check(performance.now(), this.#readers()), CHECK_MILLISECONDS),
			setInterval(() => this.#slowloris.check(), SLOWLORIS_CHECK_MILLISECONDS),
		];
	}

	get connections(): number {
		return this.#sockets.size;
	}

	accept(socket: Socket): void {
		this.#sockets.add(socket);
		socket.once('close', () => this.#sockets.delete(socket));
		this.#server.emit('connection', socket);
		stopParsingOnceDestroyed(socket);
		this.#slowloris.add(socket);
	}

	/** Closes idle connections now, and the others after their next response. */
	stopAccepting(): void {
		this.#closing = true;
		this.#server.closeIdleConnections();
	}

	async close(): Promise<void> {
		this.stopAccepting();
		const timeout = setTimeout(() => this.#destroyAll(), CLOSE_MILLISECONDS_MAX);
		await Promise.all([...this.#sockets].map((socket) => new Promise((resolve) => socket.once('close', resolve))));
		clearTimeout(timeout);
		for (const timer of this.#timers) {
			clearInterval(timer);
		}
		// This only stops the server's timers. The callback ignores the error that node:http reports for a server that never listened.
		this.#server.close(() => {});
	}

	*#readers(): Iterable<Reader> {
		for (const socket of this.#sockets) {
			const { bytes = 0, isBlockingOthers = false } = this.#largeResponses?.of(socket) ?? {};
			yield { socket, unsent: Math.max(socket.writableLength, bytes), isBlockingOthers };
		}
	}

	#destroyAll(): void {
		for (const socket of this.#sockets) {
			socket.destroy();
		}
	}
}

/** The internal parser of node:http. It calls `onIncoming` for each request, and stops if that returns STOP_PARSING. */
interface Parser {
	onIncoming: (request: IncomingMessage, shouldKeepAlive: boolean) => number;
}

const STOP_PARSING = 2;

/**
 * node:http keeps parsing the pipelined requests in a chunk even after the connection is destroyed. A thousand small requests would block the thread
 * for tens of milliseconds, so this function hooks the parser to stop it.
 */
function stopParsingOnceDestroyed(socket: Socket): void {
	const { parser } = socket as Socket & { readonly parser?: Parser | null };
	if (parser != null) {
		const { onIncoming } = parser;
		parser.onIncoming = (request, shouldKeepAlive) => (socket.destroyed ? STOP_PARSING : onIncoming(request, shouldKeepAlive));
	}
}
