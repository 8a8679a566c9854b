/**
 * A gRPC client for the access control tests: unary calls with a token, logins, user and role changes, and watches. `call` returns the status and the
 * raw bytes, so that a rejection is a result instead of an exception.
 */
import assert from 'node:assert/strict';
import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { type authpb, etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { WatchStreamClient } from './watch-stream.ts';

export interface Outcome {
	/** The gRPC status code. 0 means success. */
	readonly status: number;
	readonly message: string;
	readonly bytes: Uint8Array;
}

export const READ_WRITE = 2;
/** Members refuse the invalid token of a Watch stream in etcd's form, except for Node's gRPC library. */
export const AS_GO_CLIENT = { 'grpc.primary_user_agent': 'grpc-go/1' };
const EMPTY = new Uint8Array(0);
/** Generous, so that a busy machine does not fail a test. */
const TIMEOUT_MS = 60_000;
const AUTH = '/etcdserverpb.Auth/';
const encoder = new TextEncoder();
const identity = (bytes: Uint8Array): Buffer => Buffer.from(bytes);

export class AuthClient {
	readonly #client: Client;

	constructor(clientUrl: string) {
		this.#client = new Client(new URL(clientUrl).host, credentials.createInsecure(), AS_GO_CLIENT);
	}

	call(path: string, request: Uint8Array, token: string | null = null, name = 'token'): Promise<Outcome> {
		const metadata = new Metadata();
		if (token !== null) {
			metadata.set(name, token);
		}
		return new Promise((resolve) => {
			const onResponse = (error: ServiceError | null, bytes: Buffer = Buffer.from(EMPTY)): void =>
				resolve({ status: error?.code ?? 0, message: error?.details ?? '', bytes });
			this.#client.makeUnaryRequest(path, identity, identity, request, metadata, { deadline: Date.now() + TIMEOUT_MS }, onResponse);
		});
	}

	put(key: string, token: string | null): Promise<Outcome> {
		return this.call('/etcdserverpb.KV/Put', pb.PutRequest.encode({ key: encoder.encode(key), value: encoder.encode('v') }).finish(), token);
	}

	/** Linearizable. */
	get(key: string, token: string | null): Promise<Outcome> {
		return this.call('/etcdserverpb.KV/Range', pb.RangeRequest.encode({ key: encoder.encode(key) }).finish(), token);
	}

	authenticate(name: string, password: string): Promise<Outcome> {
		return this.call(`${AUTH}Authenticate`, pb.AuthenticateRequest.encode({ name, password }).finish());
	}

	/** Returns a token. Fails the test if the login is rejected. */
	async login(name: string, password: string): Promise<string> {
		return pb.AuthenticateResponse.decode(expectSuccess(await this.authenticate(name, password), `login of ${name}`)).token;
	}

	/** Calls a method of the Auth service. Fails the test if the call is rejected. */
	async change(method: string, request: Uint8Array, token: string | null = null): Promise<void> {
		expectSuccess(await this.call(AUTH + method, request, token), method);
	}

	/** Adds a user, and a role of the same name that may read and write the keys with this prefix. */
	async addOwner(name: string, password: string, prefix: string, token: string | null = null): Promise<void> {
		await this.change('RoleAdd', pb.AuthRoleAddRequest.encode({ name }).finish(), token);
		await this.change('RoleGrantPermission', pb.AuthRoleGrantPermissionRequest.encode({ name, perm: prefixPermission(prefix) }).finish(), token);
		await this.change('UserAdd', pb.AuthUserAddRequest.encode({ name, password }).finish(), token);
		await this.change('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user: name, role: name }).finish(), token);
	}

	/** Creates the root user, enables auth, and returns root's token. */
	async enable(password: string): Promise<string> {
		await this.change('UserAdd', pb.AuthUserAddRequest.encode({ name: 'root', password }).finish());
		await this.change('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user: 'root', role: 'root' }).finish());
		await this.change('AuthEnable', EMPTY);
		return this.login('root', password);
	}

	watch(token: string): WatchStreamClient {
		return new WatchStreamClient(this.#client, { token });
	}

	/** The responses are decoded as watch responses, so only their header is meaningful. */
	keepAlive(token: string): WatchStreamClient {
		return new WatchStreamClient(this.#client, { token }, '/etcdserverpb.Lease/LeaseKeepAlive');
	}

	close(): void {
		this.#client.close();
	}
}

export function prefixPermission(prefix: string): authpb.IPermission {
	return { permType: READ_WRITE, key: encoder.encode(prefix), range_end: prefixEnd(prefix) };
}

/** Returns the range end of a prefix whose last byte is not 0xff. */
export function prefixEnd(prefix: string): Uint8Array {
	const end = encoder.encode(prefix);
	end[end.length - 1] = (end.at(-1) ?? 0) + 1;
	return end;
}

function expectSuccess({ status, message, bytes }: Outcome, what: string): Uint8Array {
	assert.equal(status, 0, `${what}: ${message}`);
	return bytes;
}
