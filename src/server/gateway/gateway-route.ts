/**
 * The HTTP/1.1 routes of the JSON gateway (grpc-gateway): everything below /v3, /v3beta and /v3alpha. Like etcd, it accepts any content type.
 * Requests from untrusted origins have already been rejected (net/listeners/origin-guard.ts).
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { GRPC } from '../../base/error-codes.ts';
import { H2_SOCKET_BYTES_PAUSE } from '../../base/limits.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import { collectIfDue } from '../../runtime/garbage.ts';
import { readBody } from '../http/body.ts';
import { wantsEventStream } from '../http/event-stream.ts';
import { bodySource, inputOf } from '../http/request-input.ts';
import { cleanTarget, redirect } from '../http/request-target.ts';
import { type HttpRoute, pathOf } from '../http/router.ts';
import { authenticateLargeInput } from './early-auth.ts';
import { type Exchange, encodingOf, feed, type GatewayOptions, type GatewayPorts, textBytesMax } from './exchange.ts';
import { GatewayCall, tooLarge } from './gateway-call.ts';
import { JsonMessages } from './json-messages.ts';
import { GATEWAY_METHODS, PREFIXES } from './methods.ts';
import { GatewayPeer } from './peer.ts';
import { BodySink, LinesSink, type Sink, sendFailure } from './sinks.ts';
import { throttleStream } from './stream-input.ts';
import { type AwaitRevision, openWatchEvents, watchOfParameters } from './watch-events.ts';
import { type UpgradeHandler, webSocketBridge } from './websocket-bridge.ts';

const WATCH = '/etcdserverpb.Watch/Watch';

function gatewayRoutes({ services, pools }: GatewayPorts, options: GatewayOptions, awaitRevision: AwaitRevision): readonly HttpRoute[] {
	const handle: HttpRoute['handle'] = (request, response) => {
		const url = request.url ?? '/';
		const method = GATEWAY_METHODS.get(pathOf(url));
		const encoding = encodingOf(url);
		const wantsEvents = method?.rpc === WATCH && wantsEventStream(request);
		const clean = method === undefined ? cleanTarget(url) : null;
		if (clean !== null && GATEWAY_METHODS.has(pathOf(clean))) {
			redirect(request, response, clean);
		} else if (method === undefined) {
			refuse(request, response, 404, GRPC.notFound, 'Not Found');
		} else if (request.method !== 'POST' && !(wantsEvents && request.method === 'GET')) {
			refuse(request, response, 501, GRPC.unimplemented, 'Method Not Allowed');
		} else if (encoding === null) {
			refuse(request, response, 400, GRPC.invalidArgument, 'parameter "encoding" must be base64 or utf8');
		} else {
			const handler = services.find(method.rpc);
			if (typeof handler === 'string') {
				refuse(request, response, 501, GRPC.unimplemented, handler);
			} else {
				const exchange = { request, response, method, handler, encoding, pools, options };
				const peer = new GatewayPeer(request);
				authenticateLargeInput(request, handler, peer, (failure) => sinkOf(exchange).end(peer.explain(failure)));
				if (wantsEvents) {
					openEvents(exchange, awaitRevision);
				} else if (method.shape === 'bidi_stream') {
					openBidi(exchange);
				} else {
					openSingleRequest(exchange);
				}
			}
		}
	};
	return PREFIXES.map((path) => ({ path, handle }));
}

function refuse(request: IncomingMessage, response: ServerResponse, httpStatus: number, status: number, message: string): void {
	request.resume();
	sendFailure(response, httpStatus, { status, message });
}

function withBody({ request, response, options }: Exchange, done: (json: string) => void): void {
	const bytesMax = textBytesMax(options);
	readBody(request, bytesMax, (body) => {
		if (body === null) {
			refuse(request, response, 429, GRPC.resourceExhausted, tooLarge(bytesMax + 1, options.messageBytesMax));
		} else if (!response.destroyed) {
			done(body.toString('utf8'));
		}
	});
}

/** Starts a call that takes a single request message. The HTTP body is that message. */
function openSingleRequest(exchange: Exchange): void {
	withBody(exchange, (json) => {
		const call = makeCall(exchange, sinkOf(exchange));
		call.begin(exchange.handler);
		call.message(json);
		call.halfClosed();
	});
}

function sinkOf({ method, response }: Exchange): Sink {
	return method.shape === 'unary' ? new BodySink(response) : new LinesSink(response);
}

function openEvents(exchange: Exchange, awaitRevision: AwaitRevision): void {
	const { request, response } = exchange;
	const openWith = (json: string): void => openWatchEvents(exchange, json, (sink) => makeCall(exchange, sink), awaitRevision);
	if (request.method === 'POST') {
		withBody(exchange, openWith);
		return;
	}
	const json = watchOfParameters(request.url ?? '/');
	if (json === null) {
		refuse(request, response, 400, GRPC.invalidArgument, 'unknown parameter: a watch accepts only the fields of create_request, and "encoding"');
	} else {
		request.resume();
		openWith(json);
	}
}

/** Starts a bidirectional stream. Headers are sent with the first response, so an error in the first request can still set the HTTP status. */
function openBidi(exchange: Exchange): void {
	const { request, response, options } = exchange;
	const call = makeCall(exchange, new LinesSink(response));
	const messages = new JsonMessages(textBytesMax(options));
	const chunkRead = throttleStream(call, request, bodySource(request), textBytesMax(options));
	call.begin(exchange.handler);
	response.once('close', () => {
		messages.discard();
		inputOf(request)?.release();
	});
	request.on('data', collectIfDue).on('data', (chunk: Buffer) => {
		if (!call.isOver) {
			feed(call, messages, chunk);
			chunkRead(chunk, messages.bytes);
		}
	});
	request.on('end', () => {
		if (messages.bytes > 0) {
			call.abort(GRPC.invalidArgument, 'unexpected EOF');
		} else {
			call.halfClosed();
		}
	});
	request.on('error', () => call.disconnected());
}

function makeCall({ request, response, method, encoding, pools, options }: Exchange, sink: Sink): GatewayCall {
	const call = new GatewayCall(
		{ method, encoding, messageBytesMax: options.messageBytesMax },
		{
			caller: new GatewayPeer(request),
			sink,
			pool: pools.output,
			isClogged: () => request.socket.writableLength > H2_SOCKET_BYTES_PAUSE,
			output: response,
		},
	);
	response.on('drain', () => call.drained());
	response.on('close', () => call.disconnected());
	return call;
}

export interface Gateway {
	readonly routes: readonly HttpRoute[];
	/** Null if WebSocket upgrades are not accepted. */
	readonly handleUpgrade: UpgradeHandler | null;
}

interface GatewaySettings extends GatewayOptions {
	/** --enable-grpc-gateway */
	readonly enabled: boolean;
}

export function openGateway(
	{ enabled, ...options }: GatewaySettings,
	ports: GatewayPorts,
	worker: Pick<ApiWorker, 'awaitApplied' | 'revision'>,
): Gateway {
	return enabled
		? {
				routes: gatewayRoutes(ports, options, (done) => worker.awaitApplied(() => done(worker.revision))),
				handleUpgrade: webSocketBridge(ports, options),
			}
		: { routes: [], handleUpgrade: null };
}
