/**
 * Requests for all keys that `fillManyKeys` has written. Responses are counted without decoding them, so that the client's CPU does not dominate the
 * time. The connections end with the member.
 */
import { once } from 'node:events';
import { type ClientHttp2Session, connect } from 'node:http2';
import { Client, credentials } from '@grpc/grpc-js';
import { etcdserverpb as pb } from '../../src/protocol/etcdpb/generated/messages.js';
import { frame } from '../../test/support/clients/grpc-client.ts';
import { WatchStreamClient } from '../../test/support/clients/watch-stream.ts';
import { MANY_KEYS_RANGE } from '../../test/support/loads/many-keys.ts';

const DEADLINE_MILLISECONDS = 120_000;
const MESSAGE_BYTES_MAX = 2 ** 31 - 1;

const PREFIX_BYTES = 5;
/** The HTTP/2 window that etcd's Go client grows to. With Node's 64 KiB, window updates limit a large response, whichever server sends it. */
const WINDOW_BYTES = 16 * 2 ** 20;
const HEADERS = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers', 'grpc-timeout': `${DEADLINE_MILLISECONDS}m` };
const ALL = { key: Buffer.from(MANY_KEYS_RANGE.from), range_end: Buffer.from(MANY_KEYS_RANGE.end) };

export class Caller {
	readonly #unary: ClientHttp2Session;
	readonly #streams: Client;

	constructor(clientUrl: string) {
		this.#unary = connect(clientUrl, { settings: { initialWindowSize: WINDOW_BYTES } });
		this.#unary.once('connect', (session) => session.setLocalWindowSize(WINDOW_BYTES));
		// A session error also fails the session's streams, which report it to their callers.
		this.#unary.on('error', () => {});
		const limits = { 'grpc.max_receive_message_length': MESSAGE_BYTES_MAX };
		this.#streams = new Client(new URL(clientUrl).host, credentials.createInsecure(), limits);
	}

	/** Like the streaming methods, it returns the bytes of the response. */
	range(fields: object): Promise<number> {
		return this.#call('KV/Range', frame(pb.RangeRequest.encode({ ...ALL, ...fields }).finish()));
	}

	deleteAll(): Promise<number> {
		return this.#call('KV/DeleteRange', frame(pb.DeleteRangeRequest.encode(ALL).finish()));
	}

	rangeStream(): Promise<number> {
		return this.#download('KV/RangeStream', pb.RangeRequest.encode(ALL).finish());
	}

	snapshot(): Promise<number> {
		return this.#download('Maintenance/Snapshot', new Uint8Array(0));
	}

	/** Counts the bytes of the response without concatenating them, which would take longer than the server needs to send them. */
	#call(path: string, request: Uint8Array): Promise<number> {
		return new Promise((resolve, reject) => {
			const stream = this.#unary.request({ ...HEADERS, ':path': `/etcdserverpb.${path}` });
			let prefix = Buffer.alloc(0);
			let bytes = 0;
			let last: Readonly<Record<string, unknown>> = {};
			const onHeaders = (headers: typeof last): void => {
				last = headers;
			};
			stream.on('response', onHeaders).on('trailers', onHeaders).on('error', reject);
			stream.on('data', (part: Buffer) => {
				prefix = bytes < PREFIX_BYTES ? Buffer.concat([prefix, part.subarray(0, PREFIX_BYTES)]) : prefix;
				bytes += part.length;
			});
			stream.once('close', () => {
				if (last['grpc-status'] === '0' && bytes >= PREFIX_BYTES && prefix.readUInt32BE(1) === bytes - PREFIX_BYTES) {
					resolve(bytes);
				} else {
					reject(new Error(`${path}: ${bytes} bytes, status ${last['grpc-status']}: ${last['grpc-message']}`));
				}
			});
			stream.end(request);
		});
	}

	/** Calls a server-streaming method, and counts the bytes of the responses. */
	async #download(path: string, request: Uint8Array): Promise<number> {
		const identity = (bytes: Buffer): Buffer => bytes;
		const stream = this.#streams.makeServerStreamRequest(`/etcdserverpb.${path}`, identity, identity, Buffer.from(request));
		let bytes = 0;
		stream.on('data', (response: Buffer) => {
			bytes += response.length;
		});
		await once(stream, 'end');
		return bytes;
	}

	/** Watches from the first revision until `events` events have arrived. */
	async history(events: number): Promise<void> {
		const watch = new WatchStreamClient(this.#streams);
		watch.create({ ...ALL, start_revision: 2 } as never);
		for (let received = 0; received < events;) {
			received += (await watch.next()).events?.length ?? 0;
		}
		watch.cancel();
		await watch.ended;
	}
}
