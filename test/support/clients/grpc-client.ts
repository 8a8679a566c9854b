/**
 * A unary gRPC client on node:http2. It is written from the protocol's specification, so that tests share only the message types with the server. It
 * uses one endpoint and never retries, and its errors report whether the request may have taken effect.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { waitingFor } from '../waits.ts';
import type { ClientTls } from './client-tls.ts';

export interface Method<Request, Response> {
	readonly path: string;
	encode(request: Request): Uint8Array;
	decode(bytes: Uint8Array): Response;
}

const DEADLINE_EXCEEDED = 4;
const UNAVAILABLE = 14;
/** Statuses that mean a request had no effect: INVALID_ARGUMENT, NOT_FOUND, FAILED_PRECONDITION, OUT_OF_RANGE and UNIMPLEMENTED. */
const WITHOUT_EFFECT: ReadonlySet<number> = new Set([3, 5, 9, 11, 12]);
/** Extra time after the server's deadline, for its response to arrive. */
const GRACE_MS = 500;

export class RpcError extends Error {
	override readonly name = 'RpcError';
	readonly grpcStatus: number;
	/** 'unknown' means that the request may have been applied, or may still be applied later. */
	readonly outcome: 'refused' | 'unknown';

	constructor(grpcStatus: number, message: string) {
		super(message);
		this.grpcStatus = grpcStatus;
		this.outcome = WITHOUT_EFFECT.has(grpcStatus) ? 'refused' : 'unknown';
	}
}

export interface GrpcClientOptions {
	/** Sent with every call. */
	readonly headers?: Readonly<Record<string, string>>;
	/** The source address. By default, the system chooses it. */
	readonly localAddress?: string;
}

export class GrpcClient {
	readonly endpoint: string;
	readonly #tls: ClientTls | null;
	readonly #options: GrpcClientOptions;
	#session: ClientHttp2Session | null = null;

	/** `endpoint` is http://host:port, or https://host:port together with `tls`. */
	constructor(endpoint: string, tls: ClientTls | null = null, options: GrpcClientOptions = {}) {
		this.endpoint = endpoint;
		this.#tls = tls;
		this.#options = options;
	}

	call<Request, Response>(method: Method<Request, Response>, request: Request, deadlineMs: number): Promise<Response> {
		return waitingFor(`a response from ${this.endpoint} to ${method.path} within ${deadlineMs} ms`, this.#call(method, request, deadlineMs));
	}

	#call<Request, Response>(method: Method<Request, Response>, request: Request, deadlineMs: number): Promise<Response> {
		return new Promise((resolve, reject) => {
			let stream: ClientHttp2Stream;
			try {
				stream = this.#connected().request({
					':method': 'POST',
					':path': method.path,
					'content-type': 'application/grpc',
					te: 'trailers',
					'grpc-timeout': `${deadlineMs}m`,
					...this.#options.headers,
				});
			} catch (error) {
				reject(new RpcError(UNAVAILABLE, `${this.endpoint}: ${String(error)}`));
				return;
			}
			const collector = new ResponseCollector();
			// Reject here instead of on 'close'. If the session cannot write, the stream closes only once it can, which may be never.
			const timer = setTimeout(() => {
				const timeoutError = new RpcError(DEADLINE_EXCEEDED, `${this.endpoint}: no response within ${deadlineMs} ms`);
				collector.status ??= timeoutError;
				reject(timeoutError);
				stream.close();
			}, deadlineMs + GRACE_MS);
			stream.on('response', (headers) => collector.addHeaders(headers));
			stream.on('trailers', (headers) => collector.addHeaders(headers));
			stream.on('data', (part: Buffer) => collector.parts.push(part));
			stream.on('error', (error) => {
				collector.status ??= new RpcError(UNAVAILABLE, `${this.endpoint}: ${error.message}`);
			});
			stream.once('close', () => {
				clearTimeout(timer);
				const result = collector.finish(this.endpoint);
				if (result instanceof RpcError) {
					reject(result);
				} else {
					resolve(method.decode(result));
				}
			});
			stream.end(frame(method.encode(request)));
		});
	}

	close(): void {
		this.#session?.destroy();
		this.#session = null;
	}

	/** Returns the current session, or opens a new one if it has ended. */
	#connected(): ClientHttp2Session {
		if (this.#session === null || this.#session.closed || this.#session.destroyed) {
			const { localAddress } = this.#options;
			// Node drops responses while its unsent requests exceed maxSessionMemory, which is 10 MB by default.
			const session = connect(this.endpoint, { maxSessionMemory: 1_000, ...this.#tls, ...(localAddress === undefined ? {} : { localAddress }) });
			const drop = (): void => {
				if (this.#session === session) {
					this.#session = null;
				}
			};
			// A session error also fails the session's streams, which report it to their callers.
			session.on('error', drop);
			session.on('close', drop);
			session.on('goaway', drop);
			this.#session = session;
		}
		return this.#session;
	}
}

/** Collects the headers, body and trailers of one response. */
class ResponseCollector {
	readonly parts: Buffer[] = [];
	status: RpcError | 'ok' | null = null;

	addHeaders(headers: Readonly<Record<string, unknown>>): void {
		const status = headers['grpc-status'];
		if (status === undefined) {
			return;
		}
		const message = headers['grpc-message'];
		this.status ??= Number(status) === 0 ? 'ok' : new RpcError(Number(status), decodeURIComponent(String(message ?? '')));
	}

	finish(endpoint: string): Uint8Array | RpcError {
		if (this.status === null) {
			return new RpcError(UNAVAILABLE, `${endpoint}: the connection ended without a status`);
		}
		if (this.status !== 'ok') {
			return this.status;
		}
		const body = Buffer.concat(this.parts);
		if (body.length < 5 || body[0] !== 0 || body.readUInt32BE(1) !== body.length - 5) {
			return new RpcError(UNAVAILABLE, `${endpoint}: the response (${body.length} bytes) is not exactly one gRPC message`);
		}
		return body.subarray(5);
	}
}

/** Prepends gRPC's five-byte message prefix. */
export function frame(message: Uint8Array): Buffer {
	const bytes = Buffer.alloc(5 + message.length);
	bytes.writeUInt32BE(message.length, 1);
	bytes.set(message, 5);
	return bytes;
}
