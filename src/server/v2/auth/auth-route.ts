/**
 * /v2/auth/users, /v2/auth/roles and /v2/auth/enable. Reads are served from the local store. Changes can be proposed on any member, and are validated
 * against the store when they are applied (v2/auth/execute.ts). This file does only stateless validation.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { assert } from '../../../base/assert.ts';
import { CODES, codeRow } from '../../../base/error-codes.ts';
import { V2_AUTH_BODY_BYTES_MAX, V2_AUTH_NAME_BYTES_MAX } from '../../../base/limits.ts';
import { COMMAND_KIND } from '../../../protocol/command.ts';
import type { ApiWorker } from '../../../protocol/interfaces/api-worker.ts';
import { type AuthResponse, isEmptyPatterns } from '../../../state/v2/auth/auth-data.ts';
import { encodeV2AuthCommand, type V2AuthChange } from '../../../state/v2/auth/changes.ts';
import { getAuthEnabled, getRole, getUser, listRoles, listUsers } from '../../../state/v2/auth/queries.ts';
import { decodeV2Response } from '../../../state/v2/response-codec.ts';
import { isTooLongToHash } from '../../auth/credentials.ts';
import { readByteString } from '../../http/body.ts';
import { allowOnly, sendNotFound } from '../../http/router.ts';
import { clusterIdOf } from '../cluster-view.ts';
import { forResponse, type ReplyTarget, refuseMessage, send, sendMessage } from '../reply.ts';
import { parseRoleBody, parseUserBody } from './auth-body.ts';
import type { V2Authorizer, V2Passwords } from './authorizer.ts';

export interface AuthRequest {
	readonly request: IncomingMessage;
	readonly response: ServerResponse;
	readonly worker: ApiWorker;
	readonly authorizer: V2Authorizer;
	readonly passwords: V2Passwords;
	/** The path after /v2/auth, with one character per byte (latin1). */
	readonly subpath: string;
}

/** A request that passed authorization. */
interface AdmittedRequest extends AuthRequest, ReplyTarget {
	/** The authenticated user. */
	readonly user: Uint8Array;
}

const LIST_METHODS = ['GET'];
const METHODS = ['GET', 'PUT', 'DELETE'];
const NAMED = {
	users: { get: getUser, put: putUser, deletion: 'delete_user' },
	roles: { get: getRole, put: putRole, deletion: 'delete_role' },
} as const;
const BAD_JSON = 'Invalid JSON in request body.';

export function handleAuth(exchange: AuthRequest): void {
	const { request, response, subpath } = exchange;
	if (subpath === '/enable') {
		// Anyone may check whether auth is enabled.
		admitted(exchange, METHODS, request.method !== 'GET', handleEnable);
		return;
	}
	const [, kind = '', ...names] = subpath.replace(/\/$/, '').split('/');
	if (kind !== 'users' && kind !== 'roles') {
		sendNotFound(request, response);
	} else if (names.length === 0) {
		admitted(exchange, LIST_METHODS, true, (each) => sendQueryResult(each, each.worker.reader.read(kind === 'users' ? listUsers : listRoles)));
	} else if (names.length > 1) {
		request.resume();
		send(response, 400, { 'Content-Type': 'application/json' }, '{"message":"Invalid path"}');
	} else {
		const [name = ''] = names;
		admitted(exchange, METHODS, true, (each) => handleNamed(each, NAMED[kind], name));
	}
}

function admitted(exchange: AuthRequest, methods: readonly string[], needsRoot: boolean, work: (exchange: AdmittedRequest) => void): void {
	const { request, response, worker, authorizer } = exchange;
	if (!allowOnly(methods, request, response)) {
		return;
	}
	const clusterId = clusterIdOf(worker);
	if (!needsRoot) {
		work({ ...exchange, clusterId, user: new Uint8Array(0) });
		return;
	}
	authorizer.admit(request, response, 'root', (admission) => {
		if (admission.ok) {
			work({ ...exchange, clusterId, user: admission.user });
		} else {
			refuseMessage({ request, response, clusterId }, admission);
		}
	});
}

function handleEnable(exchange: AdmittedRequest): void {
	const { request, worker } = exchange;
	request.resume();
	if (request.method === 'GET') {
		sendQueryResult(exchange, worker.reader.read(getAuthEnabled));
	} else {
		propose(exchange, { kind: request.method === 'PUT' ? 'enable' : 'disable' });
	}
}

function handleNamed(exchange: AdmittedRequest, { get, put, deletion }: (typeof NAMED)['users' | 'roles'], name: string): void {
	const { request, worker } = exchange;
	if (request.method === 'GET') {
		sendQueryResult(
			exchange,
			worker.reader.read((view) => get(view, Buffer.from(name, 'latin1'))),
		);
	} else if (request.method === 'DELETE') {
		propose(exchange, { kind: deletion, name });
	} else {
		readByteString(request, V2_AUTH_BODY_BYTES_MAX, (body) => put(exchange, name, body));
	}
}

function putUser(exchange: AdmittedRequest, name: string, json: string | null): void {
	const body = json === null ? null : parseUserBody(json);
	if (body === null) {
		refuse(exchange, BAD_JSON);
		return;
	}
	const { user, password, roles, grant, revoke } = body;
	if (!isNamed(user, name)) {
		refuse(exchange, 'User JSON name does not match the name in the URL');
	} else if ((grant ?? []).length + (revoke ?? []).length > 0 && (roles ?? []).length > 0) {
		refuse(exchange, 'User JSON contains both roles and grant/revoke');
	} else if (password === '') {
		propose(exchange, { kind: 'put_user', user, hash: '', roles, grant, revoke });
	} else if (isTooLongToHash(password)) {
		refuse(exchange, 'bcrypt: password length exceeds 72 bytes');
	} else {
		const hashed = (hash: string | number): void => {
			if (typeof hash === 'string') {
				propose(exchange, { kind: 'put_user', user, hash, roles, grant, revoke });
			} else {
				refuseMessage(exchange, { ok: false, busy: true });
			}
		};
		exchange.passwords.hash(password, hashed, () => exchange.response.destroyed);
	}
}

function putRole(exchange: AdmittedRequest, name: string, json: string | null): void {
	const body = json === null ? null : parseRoleBody(json);
	if (body === null) {
		refuse(exchange, BAD_JSON);
	} else if (!isNamed(body.role, name)) {
		refuse(exchange, 'Role JSON name does not match the name in the URL');
	} else if (!(isEmptyPatterns(body.grant) && isEmptyPatterns(body.revoke)) && !isEmptyPatterns(body.permissions)) {
		refuse(exchange, 'Role JSON contains both permissions and grant/revoke');
	} else {
		propose(exchange, { kind: 'put_role', ...body });
	}
}

function isNamed(text: string, name: string): boolean {
	return Buffer.from(text, 'utf8').equals(Buffer.from(name, 'latin1'));
}

function refuse(exchange: AdmittedRequest, message: string): void {
	sendMessage(exchange, 400, message);
}

function propose(exchange: AdmittedRequest, change: V2AuthChange): void {
	const { worker, response, clusterId, user } = exchange;
	assert(user.length <= V2_AUTH_NAME_BYTES_MAX, 'name of an admitted user exceeds the length limit');
	const body = encodeV2AuthCommand({ by: Buffer.from(user).toString('latin1'), change });
	const done = (code: number, result: Uint8Array): void => {
		if (code === CODES.ok.code) {
			const { status, body: json } = decodeV2Response(result);
			send(response, status, headersOf(clusterId), json);
		} else {
			// etcd also returns 500 for server-side errors, but omits the reason.
			sendMessage(exchange, 500, codeRow(code)?.text ?? 'Internal Server Error');
		}
	};
	exchange.authorizer.writer(worker).propose(COMMAND_KIND.v2_auth, body, forResponse(response, done));
}

function sendQueryResult({ response, clusterId }: AdmittedRequest, { status, json }: AuthResponse): void {
	send(response, status, headersOf(clusterId), json);
}

function headersOf(clusterId: string): Readonly<Record<string, string>> {
	return { 'Content-Type': 'application/json', 'X-Etcd-Cluster-Id': clusterId };
}
