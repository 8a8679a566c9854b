/**
 * Serves the gateway's paths over WebSockets, like etcd's proxy (tmc/grpc-websocket-proxy). Each client message is a JSON request, and each server
 * message is one line of the response. Requests from untrusted origins have already been rejected.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import { GRPC } from '../../base/error-codes.ts';
import { H2_SOCKET_BYTES_PAUSE, SMALL_MESSAGE_BYTES_MAX, WEBSOCKET_TOKEN_CHARACTERS_MAX } from '../../base/limits.ts';
import { collectIfDue } from '../../runtime/garbage.ts';
import { inputOf } from '../http/request-input.ts';
import { pathOf } from '../http/router.ts';
import { authenticateLargeInput } from './early-auth.ts';
import { encodingOf, feed, type GatewayOptions, type GatewayPorts, textBytesMax } from './exchange.ts';
import { type Failure, failureBody, failureLine } from './failures.ts';
import { GatewayCall } from './gateway-call.ts';
import { JsonMessages } from './json-messages.ts';
import { GATEWAY_METHODS, type GatewayMethod } from './methods.ts';
import { GatewayPeer } from './peer.ts';
import { type Sink, sendFailure } from './sinks.ts';
import { throttleStream } from './stream-input.ts';
import { WebSocketFrames } from './websocket-frames.ts';

/** Either sends an HTTP response, or detaches the socket and takes it over. `head` holds the bytes received after the request. */
export type UpgradeHandler = (request: IncomingMessage, response: ServerResponse, head: Buffer) => void;

const BEARER = 'Bearer';
const PING_MILLISECONDS = 30_000;
const CLOSED_NORMALLY = 1_000;
/** The maximum number of fragments per WebSocket message. It is low because each fragment has a large memory overhead. */
const FRAGMENTS_MAX = 64;
/** The header and mask of a client's ping or pong (RFC 6455, 5.2). */
const CONTROL_HEAD_BYTES = 6;

export function webSocketBridge({ services, pools }: GatewayPorts, options: GatewayOptions): UpgradeHandler {
	let server: WebSocketServer | null = null;
	// Created on the first upgrade, so that the ws package is not needed at startup.
	const open = () =>
		new WebSocketServer({
			noServer: true,
			clientTracking: false,
			perMessageDeflate: false,
			maxPayload: textBytesMax(options),
			maxFragments: FRAGMENTS_MAX,
			handleProtocols: (protocols) => (protocols.has(BEARER) ? BEARER : false),
		});
	return (request, response, head) => {
		const url = request.url ?? '/';
		const method = GATEWAY_METHODS.get(pathOf(url));
		const handler = method === undefined ? null : services.find(method.rpc);
		const encoding = encodingOf(url);
		const token = tokenOf(request);
		if (method === undefined || handler === null) {
			sendFailure(response, 404, { status: GRPC.notFound, message: 'Not Found' });
		} else if (typeof handler === 'string') {
			sendFailure(response, 501, { status: GRPC.unimplemented, message: handler });
		} else if (encoding === null || token === 'too long') {
			const message = encoding === null ? 'parameter "encoding" must be base64 or utf8' : 'the token in Sec-WebSocket-Protocol is too long';
			sendFailure(response, 400, { status: GRPC.invalidArgument, message });
		} else {
			const { socket } = request;
			response.detachSocket(socket);
			server ??= open();
			server.handleUpgrade(request, socket, head, (webSocket) => {
				const sink = new SocketSink(webSocket, socket, method);
				const call = new GatewayCall(
					{ method, encoding, messageBytesMax: options.messageBytesMax },
					{
						caller: new GatewayPeer(request, token),
						sink,
						pool: pools.output,
						isClogged: () => socket.writableLength > H2_SOCKET_BYTES_PAUSE,
						output: webSocket,
					},
				);
				authenticateLargeInput(request, handler, call);
				connect(call, sink, { webSocket, request, method, options });
				call.begin(handler);
			});
		}
	};
}

/** Converts `Sec-WebSocket-Protocol: Bearer, <token>` to an Authorization value. Browsers cannot set Authorization on a WebSocket request. */
function tokenOf({ headers }: IncomingMessage): string | null | 'too long' {
	const [scheme, token] = (headers['sec-websocket-protocol'] ?? '').split(',').map((part) => part.trim());
	if (scheme !== BEARER || token === undefined) {
		return null;
	}
	return token.length > WEBSOCKET_TOKEN_CHARACTERS_MAX ? 'too long' : `${BEARER} ${token}`;
}

interface Connection {
	readonly webSocket: WebSocket;
	readonly request: IncomingMessage;
	readonly method: GatewayMethod;
	readonly options: GatewayOptions;
}

function connect(call: GatewayCall, sink: SocketSink, { webSocket, request, method, options }: Connection): void {
	const messages = new JsonMessages(textBytesMax(options));
	let isRequested = false;
	webSocket.on('message', (data: Buffer) => {
		if (call.isOver) {
			return;
		}
		if (method.shape === 'bidi_stream') {
			feed(call, messages, data);
		} else if (!isRequested) {
			isRequested = true;
			call.message(data.toString('utf8'));
			call.halfClosed();
		}
	});
	webSocket.on('error', () => {
		call.disconnected();
		// ws closes the connection itself after an error, such as a message larger than maxPayload. But its close frame cannot follow a partial frame.
		if (sink.isInFrame) {
			sink.destroy();
		}
	});
	request.socket.on('drain', () => call.drained());
	limitInput(call, { webSocket, request, method, options }, messages);
	const timer = keepAlive(webSocket, sink);
	webSocket.once('close', () => {
		clearInterval(timer);
		call.disconnected();
	});
}

/** Counts incomplete messages against the input pool. ws does not report what it buffers, so the bytes since the last message are counted. */
function limitInput(call: GatewayCall, { webSocket, request, method, options }: Connection, messages: JsonMessages): void {
	const chunkRead = throttleStream(call, request, webSocket, textBytesMax(options));
	let isRequested = false;
	let buffered = 0;
	const add = (bytes: number): void => {
		buffered = Math.max(0, buffered + bytes);
	};
	const receive = ({ length }: Buffer): void => add(length);
	const control = ({ length }: Buffer): void => add(-CONTROL_HEAD_BYTES - length);
	webSocket.on('message', ({ length }: Buffer) => {
		add(-buffered);
		if (method.shape !== 'bidi_stream' && !isRequested) {
			isRequested = true;
			inputOf(request)?.execute(length);
		}
	});
	webSocket.on('ping', control).on('pong', control);
	// After an error, such as an oversized message, ws discards the input.
	webSocket.once('error', () => request.socket.off('data', receive));
	// These listeners run before and after the one with which ws parses the chunk.
	request.socket.prependListener('data', receive);
	request.socket.on('data', collectIfDue).on('data', (chunk: Buffer) => {
		// A call with a single request keeps its reservation, and ignores further messages.
		const isAcceptable = isRequested ? buffered <= SMALL_MESSAGE_BYTES_MAX : chunkRead(chunk, buffered + messages.bytes);
		if (!isAcceptable) {
			// During the closing handshake, ws would go on buffering the message.
			webSocket.terminate();
		}
	});
}

/**
 * Pings the client, so that proxies keep an idle connection open, and so that TCP detects a dead client by a reset or a retransmission timeout. A pong
 * is not required, because synchronous clients send one only while the application reads.
 */
function keepAlive(webSocket: WebSocket, sink: SocketSink): NodeJS.Timeout {
	const ping = (): void => {
		if (webSocket.bufferedAmount === 0 && !sink.isInFrame) {
			webSocket.ping();
		}
	};
	return setInterval(ping, PING_MILLISECONDS).unref();
}

/** Sends each response as one WebSocket message, and closes the connection when the call ends. */
class SocketSink implements Sink {
	readonly #webSocket: WebSocket;
	readonly #socket: Socket;
	readonly #isUnary: boolean;
	/** Null until the first large message. */
	#frames: WebSocketFrames | null = null;

	constructor(webSocket: WebSocket, socket: Socket, { shape }: GatewayMethod) {
		this.#webSocket = webSocket;
		this.#socket = socket;
		this.#isUnary = shape === 'unary';
	}

	get isInFrame(): boolean {
		return this.#frames?.isInFrame === true;
	}

	announce(bytes: number): void {
		// After the close frame, the parts go to ws, which drops them.
		if (this.#webSocket.readyState === this.#webSocket.OPEN) {
			this.#frames ??= new WebSocketFrames(this.#webSocket, this.#socket);
			this.#frames.begin(bytes);
		}
	}

	message(json: string): boolean {
		return this.part(this.#isUnary ? json : `{"result":${json}}`, true);
	}

	/** Unless the size of the message was announced, each part is a fragment (RFC 6455, 5.4). */
	part(text: string, isLast: boolean): boolean {
		if (this.#frames?.isInFrame === true) {
			this.#frames.write(text, isLast);
		} else {
			this.#webSocket.send(text, { fin: isLast });
		}
		if (isLast && this.#isUnary) {
			this.#webSocket.close(CLOSED_NORMALLY);
		}
		return !this.#socket.writableNeedDrain;
	}

	destroy(): void {
		this.#webSocket.terminate();
	}

	end(failure: Failure): void {
		if (failure.status !== GRPC.ok) {
			this.#webSocket.send(this.#isUnary ? failureBody(failure) : failureLine(failure));
		}
		this.#webSocket.close(CLOSED_NORMALLY);
	}
}
