/** Watch clients, one per transport, that read at a pace set by the test. Each checks that it receives consecutive revisions. */
import assert from 'node:assert/strict';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:http2';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { WebSocket } from 'ws';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { WindowedConnection } from '../clients/windowed-stream.ts';

export const PREFIX = '/watched/';
const RANGE = { key: Buffer.from(PREFIX), range_end: Buffer.from('/watched0') };

interface Response {
	readonly created?: unknown;
	readonly compact_revision?: unknown;
	readonly events?: readonly { readonly kv?: { readonly mod_revision?: unknown } | null }[];
}

interface Transport {
	/** Allows about `bytes` more bytes to arrive. 0 pauses the transport. */
	read(bytes: number): void;
	close(): void;
}

type OpenTransport = (startRevision: number, receive: (response: Response) => void, fail: (reason: string) => void) => Transport;

export class ErraticWatcher {
	readonly name: string;
	/** The revision of the next event. */
	next: number;
	events = 0;
	isCreated = false;
	/** How often the server reported that the next revision is compacted. */
	compactions = 0;
	readonly #open: OpenTransport;
	#transport: Transport;
	#failure: string | null = null;

	constructor(name: string, open: OpenTransport, startRevision: number) {
		this.name = name;
		this.next = startRevision;
		this.#open = open;
		this.#transport = this.#connect();
	}

	read(bytes: number): void {
		assert.equal(this.#failure, null, this.name);
		this.#transport.read(bytes);
	}

	close(): void {
		this.#transport.close();
	}

	#connect(): Transport {
		let isCurrent = true;
		const receive = (response: Response): void => {
			this.isCreated ||= response.created === true;
			for (const { kv } of response.events ?? []) {
				if (Number(kv?.mod_revision) !== this.next) {
					this.#failure ??= `got revision ${kv?.mod_revision} instead of ${this.next}`;
				}
				this.next += 1;
				this.events += 1;
			}
			const compacted = Number(response.compact_revision ?? 0);
			if (compacted > 0) {
				isCurrent = false;
				this.compactions += 1;
				this.next = compacted;
				this.close();
				this.#transport = this.#connect();
			}
		};
		return this.#open(this.next, receive, (reason) => {
			this.#failure ??= isCurrent ? reason : null;
		});
	}
}

/** gRPC over raw HTTP/2: the stream's window and the connection's open only as far as the test reads. */
export function overGrpc(url: string, initialWindow: number): OpenTransport {
	return (startRevision, receive, fail) => {
		const connection = new WindowedConnection(Number(new URL(url).port), initialWindow);
		const stream = connection.open('/etcdserverpb.Watch/Watch', (message) => receive(pb.WatchResponse.decode(message)));
		stream.send(pb.WatchRequest.encode({ create_request: { ...RANGE, start_revision: startRevision } } as never).finish());
		const { socket } = connection.caller;
		socket.on('close', () => fail('the connection was closed'));
		socket.on('data', () => stream.isEnded && fail('the server ended the stream'));
		const read = (bytes: number): void => {
			socket[bytes === 0 ? 'pause' : 'resume']();
			for (const each of [stream, connection]) {
				if (bytes > 0 && each.window < bytes) {
					each.grant(bytes);
				}
			}
		};
		return { read, close: () => socket.destroy() };
	};
}

/** The JSON gateway over HTTP/1.1, as lines or as server-sent events. */
export function overHttp1(url: string, form: 'lines' | 'events'): OpenTransport {
	return (startRevision, receive, fail) => {
		let body: PacedLines | null = null;
		const headers = form === 'events' ? { accept: 'text/event-stream' } : {};
		const call = request(`${url}/v3/watch`, { method: 'POST', agent: false, headers }, (response: IncomingMessage) => {
			body = new PacedLines(response, receive, fail);
		});
		call.on('error', (error) => fail(error.message)).end(createJson(startRevision));
		return { read: (bytes) => body?.read(bytes), close: () => call.destroy() };
	};
}

/** The JSON gateway over HTTP/2 and TLS, with a small window. */
export function overHttp2(url: string, ca: Buffer): OpenTransport {
	return (startRevision, receive, fail) => {
		const session = connect(url, { ca, settings: { initialWindowSize: 20_000 } }).on('error', (error) => fail(error.message));
		const stream = session.request({ ':method': 'POST', ':path': '/v3/watch' });
		stream.end(createJson(startRevision));
		const body = new PacedLines(stream, receive, fail);
		return { read: (bytes) => body.read(bytes), close: () => session.destroy() };
	};
}

export function overWebSocket(url: string): OpenTransport {
	return (startRevision, receive, fail) => {
		const socket = new WebSocket(`${url.replace('http', 'ws')}/v3/watch`);
		socket.on('open', () => socket.send(createJson(startRevision)));
		socket.on('message', (data) => receive(JSON.parse(String(data)).result));
		socket.on('error', (error) => fail(error.message)).on('close', () => fail('the WebSocket was closed'));
		return { read: (bytes) => socket[bytes === 0 ? 'pause' : 'resume'](), close: () => socket.terminate() };
	};
}

function createJson(startRevision: number): string {
	const range = { key: RANGE.key.toString('base64'), range_end: RANGE.range_end.toString('base64') };
	return JSON.stringify({ create_request: { ...range, start_revision: startRevision } });
}

class PacedLines {
	readonly #body: Readable;
	#budget = 0;

	constructor(body: Readable, receive: (response: Response) => void, fail: (reason: string) => void) {
		this.#body = body;
		const lines = createInterface({ input: body }).on('error', (error) => fail(error.message));
		lines.on('line', (line) => {
			const json = line.replace(/^data: /, '');
			if (json.startsWith('{')) {
				const parsed = JSON.parse(json);
				receive(parsed.result ?? parsed);
			}
		});
		body.on('close', () => fail('the response ended'));
		body.on('data', (chunk: Buffer) => {
			this.#budget -= chunk.length;
			if (this.#budget <= 0) {
				body.pause();
			}
		});
	}

	read(bytes: number): void {
		this.#budget = bytes;
		this.#body[bytes === 0 ? 'pause' : 'resume']();
	}
}
