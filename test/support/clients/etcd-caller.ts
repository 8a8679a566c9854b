/** A v3 test client for one endpoint that calls any method by name. Like etcd's Go client, it logs in again if its token is rejected. */
import { connect } from 'node:http2';
import Long from 'long';
import { etcdserverpb, quoratepb, v3lockpb } from '../../../src/protocol/etcdpb/generated/messages.js';
import type { ClientTls } from './client-tls.ts';
import { frame, GrpcClient } from './grpc-client.ts';

const PACKAGES = { Lock: ['v3lockpb', v3lockpb], Migration: ['quoratepb', quoratepb] };
const STALE_TOKEN = /invalid auth token|revision of auth store is old/;

export interface Login {
	readonly name: string;
	readonly password: string;
}

export class EtcdCaller {
	readonly endpoint: string;
	readonly #tls: ClientTls | null;
	readonly #login: Login | null;
	readonly #headers: Record<string, string> = {};
	readonly #grpc: GrpcClient;
	readonly #sessions = new Set();
	#loggingIn: Promise<void> | null = null;

	constructor(endpoint: string, tls: ClientTls | null, login: Login | null = null) {
		this.endpoint = endpoint;
		this.#tls = tls;
		this.#login = login;
		this.#grpc = new GrpcClient(endpoint, tls, { headers: this.#headers });
	}

	/** `name` is such as KV/Put. Bytes fields and 64-bit numbers may be strings. Enums are numbers. In the response, they are strings, and so are 64-bit numbers. */
	async call(name: string, request: object = {}, deadlineMs = 15_000) {
		for (let attempt = 0; ; attempt++) {
			await this.#logIn();
			try {
				return await this.#grpc.call(methodOf(name), request, deadlineMs);
			} catch (error) {
				if (this.#login === null || attempt === 3 || !STALE_TOKEN.test(error.message)) {
					throw error;
				}
				this.#loggingIn = null;
				delete this.#headers['token'];
			}
		}
	}

	/** Returns the revision. */
	async put(key: string, value: string, lease = '0'): Promise<number> {
		return Number((await this.call('KV/Put', { key, value, lease })).header.revision);
	}

	/** Returns the key-value, or null. */
	async get(key: string) {
		return (await this.call('KV/Range', { key })).kvs[0] ?? null;
	}

	/** Returns all key-values, with the revision. */
	async all(revision = 0) {
		const { kvs, header } = await this.call('KV/Range', { key: '\0', range_end: '\0', revision });
		return { kvs, revision: Number(header.revision) };
	}

	/** Calls `receive` with each response. `ended` resolves to the gRPC message when the stream ends. */
	async watch(create: object, receive: (response) => void): Promise<{ ended: Promise<string>; close(): void }> {
		await this.call('KV/Range', { key: create.key, serializable: true });
		const method = methodOf('Watch/Watch');
		const session = connect(this.endpoint, { ...this.#tls }).on('error', () => {});
		this.#sessions.add(session);
		const stream = session.request({ ':method': 'POST', ':path': method.path, 'content-type': 'application/grpc', te: 'trailers', ...this.#headers });
		let pending = Buffer.alloc(0);
		let message = 'the connection ended';
		const keep = (headers) => {
			message = decodeURIComponent(headers['grpc-message'] ?? message);
		};
		stream.on('response', keep).on('trailers', keep);
		stream.on('error', () => {});
		stream.on('data', (part) => {
			pending = Buffer.concat([pending, part]);
			while (pending.length >= 5 && pending.length >= 5 + pending.readUInt32BE(1)) {
				const end = 5 + pending.readUInt32BE(1);
				receive(method.decode(pending.subarray(5, end)));
				pending = pending.subarray(end);
			}
		});
		stream.write(frame(method.encode({ create_request: create })));
		return { ended: new Promise((resolve) => stream.once('close', () => resolve(message))), close: () => session.destroy() };
	}

	close(): void {
		this.#grpc.close();
		for (const session of this.#sessions) {
			session.destroy();
		}
	}

	#logIn(): Promise<void> | null {
		if (this.#login !== null) {
			this.#loggingIn ??= this.#grpc.call(methodOf('Auth/Authenticate'), this.#login, 15_000).then(
				({ token }) => void Object.assign(this.#headers, { token }),
				(error) => {
					this.#loggingIn = null;
					throw error;
				},
			);
		}
		return this.#loggingIn;
	}
}

function methodOf(name: string) {
	const [service, method] = name.split('/');
	const [prefix, types] = PACKAGES[service] ?? ['etcdserverpb', etcdserverpb];
	const type = [method, service + method, `${method}ion`].find((each) => `${each}Request` in types);
	const [request, response] = [types[`${type}Request`], types[`${type}Response`]];
	return {
		path: `/${prefix}.${name}`,
		encode: (message) => request.encode(withBuffers(message)).finish(),
		decode: (bytes) => withStrings(response.decode(bytes)),
	};
}

const BYTES_FIELDS = new Set(['key', 'range_end', 'value']);

function withBuffers(value, name = '') {
	if (typeof value === 'string') {
		return BYTES_FIELDS.has(name) ? Buffer.from(value, 'latin1') : value;
	}
	return mapFields(value, withBuffers);
}

function withStrings(value) {
	if (Long.isLong(value)) {
		return String(value);
	}
	if (value instanceof Uint8Array) {
		return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1');
	}
	return mapFields(value, withStrings);
}

function mapFields(value, convert) {
	if (typeof value !== 'object' || value === null || value instanceof Uint8Array) {
		return value;
	}
	if (Array.isArray(value)) {
		return value.map((each) => convert(each));
	}
	// A decoded message inherits the fields that have their default value.
	const converted = {};
	for (const name of [...Object.keys(Object.getPrototypeOf(value)), ...Object.keys(value)]) {
		if (!Object.hasOwn(converted, name) && typeof value[name] !== 'function') {
			converted[name] = convert(value[name], name);
		}
	}
	return converted;
}
