/** A gRPC client for one endpoint of either system. It sends a request from steps.ts, with or without a token, and returns the response as text. */
import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import Long from 'long';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AS_GO_CLIENT } from '../../support/clients/auth-client.ts';
import { type Codec, IGNORED_FIELDS, type PlainObject, RPCS, type Rpc, responseText, toMessage } from '../random-v3/system.ts';
import type { AnyRequest, AuthRequest, MemberRequest, StreamRequest } from './steps.ts';

export interface CallResult {
	/** The response message, or an error such as `status 7: ...`. */
	readonly text: string;
	/** The revision in the response header, or 0 if there is no header. */
	readonly revision: number;
	/** The token that a login returned. */
	readonly token: string;
	/** The keys attached to the requested lease. */
	readonly keys: readonly Uint8Array[];
}

type UnaryKind = (AuthRequest | MemberRequest)['kind'] | 'authenticate';

/** Long enough that a busy machine does not cause a difference. */
const DEADLINE_MS = 60_000;
const identity = (bytes: Uint8Array): Buffer => Buffer.from(bytes);

function rpc(path: string, request: unknown, response: unknown): Rpc {
	return [path, request as Codec, response as Codec];
}

const AUTH_AND_MEMBER_RPCS: { readonly [K in UnaryKind]: Rpc } = {
	auth_enable: rpc('Auth/AuthEnable', pb.AuthEnableRequest, pb.AuthEnableResponse),
	auth_disable: rpc('Auth/AuthDisable', pb.AuthDisableRequest, pb.AuthDisableResponse),
	authenticate: rpc('Auth/Authenticate', pb.AuthenticateRequest, pb.AuthenticateResponse),
	user_add: rpc('Auth/UserAdd', pb.AuthUserAddRequest, pb.AuthUserAddResponse),
	user_change_password: rpc('Auth/UserChangePassword', pb.AuthUserChangePasswordRequest, pb.AuthUserChangePasswordResponse),
	user_delete: rpc('Auth/UserDelete', pb.AuthUserDeleteRequest, pb.AuthUserDeleteResponse),
	user_get: rpc('Auth/UserGet', pb.AuthUserGetRequest, pb.AuthUserGetResponse),
	user_list: rpc('Auth/UserList', pb.AuthUserListRequest, pb.AuthUserListResponse),
	user_grant_role: rpc('Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, pb.AuthUserGrantRoleResponse),
	user_revoke_role: rpc('Auth/UserRevokeRole', pb.AuthUserRevokeRoleRequest, pb.AuthUserRevokeRoleResponse),
	role_add: rpc('Auth/RoleAdd', pb.AuthRoleAddRequest, pb.AuthRoleAddResponse),
	role_delete: rpc('Auth/RoleDelete', pb.AuthRoleDeleteRequest, pb.AuthRoleDeleteResponse),
	role_get: rpc('Auth/RoleGet', pb.AuthRoleGetRequest, pb.AuthRoleGetResponse),
	role_list: rpc('Auth/RoleList', pb.AuthRoleListRequest, pb.AuthRoleListResponse),
	role_grant_permission: rpc('Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, pb.AuthRoleGrantPermissionResponse),
	role_revoke_permission: rpc('Auth/RoleRevokePermission', pb.AuthRoleRevokePermissionRequest, pb.AuthRoleRevokePermissionResponse),
	member_list: rpc('Cluster/MemberList', pb.MemberListRequest, pb.MemberListResponse),
	status: rpc('Maintenance/Status', pb.StatusRequest, pb.StatusResponse),
	alarm_list: rpc('Maintenance/Alarm', pb.AlarmRequest, pb.AlarmResponse),
};
/** Members, sizes and tokens also differ between any two etcd clusters, so only the status and the error message of these calls are compared. */
const COMPARED_BY_STATUS: ReadonlySet<string> = new Set(['member_list', 'status', 'authenticate']);

export class Caller {
	readonly #client: Client;

	constructor(endpoint: string) {
		this.#client = new Client(new URL(endpoint).host, credentials.createInsecure(), AS_GO_CLIENT);
	}

	/** `at` is the base for the request's relative revisions. `password` is used by logins. */
	async send(request: AnyRequest, token: string | null, at: number, password = ''): Promise<CallResult> {
		if (request.kind === 'watch' || request.kind === 'lease_keep_alive') {
			return textResult(await this.#firstResponse(request, token));
		}
		if (request.kind in RPCS) {
			const kvRequest = request as Parameters<typeof responseText>[0];
			return this.call(RPCS[kvRequest.kind], toMessage(kvRequest, at), token, (response) => responseText(kvRequest, response));
		}
		const more = request as AuthRequest | MemberRequest | { readonly kind: 'authenticate'; readonly name: string };
		return this.call(AUTH_AND_MEMBER_RPCS[more.kind], messageOf(more, password), token, (response) => textOf(more.kind, response));
	}

	call([path, request, response]: Rpc, message: PlainObject, token: string | null, text: (response: PlainObject) => string): Promise<CallResult> {
		const bytes = request.encode(message as never).finish();
		const options = { deadline: Date.now() + DEADLINE_MS };
		return new Promise((resolve) => {
			this.#client.makeUnaryRequest(`/etcdserverpb.${path}`, identity, identity, bytes, metadataOf(token), options, (error, found?: Buffer) => {
				if (error !== null || found === undefined) {
					resolve(textResult(error === null ? 'no response' : `status ${error.code}: ${error.details}`));
					return;
				}
				const decoded = response.decode(found) as PlainObject & {
					readonly header?: { readonly revision?: Long };
					readonly keys?: readonly Uint8Array[];
				};
				const revision = Number(decoded.header?.revision ?? 0);
				resolve({ text: text(decoded), revision, token: String(decoded['token'] ?? ''), keys: decoded.keys ?? [] });
			});
		});
	}

	/** Makes the member catch up with the cluster's state at the time of the call. Returns 'ok' or the error. */
	async catchUp(): Promise<string> {
		const { text } = await this.call(rpc('Auth/AuthStatus', pb.AuthStatusRequest, pb.AuthStatusResponse), {}, null, () => 'ok');
		return text;
	}

	/** Returns the hash of all replicated state (Maintenance.Hash). */
	async hash(token: string | null): Promise<string> {
		const { text } = await this.call(rpc('Maintenance/Hash', pb.HashRequest, pb.HashResponse), {}, token, ({ hash }) => `hash ${String(hash)}`);
		return text;
	}

	close(): void {
		this.#client.close();
	}

	/** Sends one request on a stream, and returns the first response. */
	#firstResponse(request: StreamRequest, token: string | null): Promise<string> {
		const isWatch = request.kind === 'watch';
		const path = isWatch ? 'Watch/Watch' : 'Lease/LeaseKeepAlive';
		const options = { deadline: Date.now() + DEADLINE_MS };
		const stream = this.#client.makeBidiStreamRequest(`/etcdserverpb.${path}`, identity, identity, metadataOf(token), options);
		return new Promise((resolve) => {
			stream.on('data', (bytes: Buffer) => {
				resolve(isWatch ? watchText(bytes) : keepAliveText(bytes));
				stream.cancel();
			});
			stream.on('error', ({ code, details }: ServiceError) => resolve(`status ${code}: ${details}`));
			stream.on('end', () => resolve('end of stream'));
			stream.write(isWatch ? createBytes(request) : pb.LeaseKeepAliveRequest.encode({ ID: Long.fromNumber(request.id) }).finish());
		});
	}
}

function textResult(text: string): CallResult {
	return { text, revision: 0, token: '', keys: [] };
}

function metadataOf(token: string | null): Metadata {
	const metadata = new Metadata();
	if (token !== null) {
		metadata.set('token', token);
	}
	return metadata;
}

function textOf(kind: UnaryKind, response: PlainObject): string {
	if (COMPARED_BY_STATUS.has(kind)) {
		return 'ok';
	}
	// etcd 3.4 omits the header of this response. Later versions send one, as quorate does.
	const compared = kind === 'alarm_list' ? response['alarms'] : response;
	return JSON.stringify(compared, (key, value) => (IGNORED_FIELDS.has(key) ? undefined : Long.isLong(value) ? value.toString() : value));
}

function messageOf(request: AuthRequest | MemberRequest | { readonly kind: 'authenticate'; readonly name: string }, password: string): PlainObject {
	switch (request.kind) {
		case 'authenticate':
			return { name: request.name, password };
		case 'user_add':
			return { name: request.name, password: request.password ?? '', options: { no_password: request.password === null } };
		case 'user_grant_role':
			return { user: request.name, role: request.role };
		case 'role_add':
			return { name: request.role };
		case 'role_grant_permission':
			return { name: request.role, perm: { permType: request.type, key: latin1(request.key), range_end: latin1(request.rangeEnd) } };
		case 'role_revoke_permission':
			return { role: request.role, key: latin1(request.key), range_end: latin1(request.rangeEnd) };
		default: {
			const { kind, ...message } = request;
			return message;
		}
	}
}

function createBytes({ key, rangeEnd }: StreamRequest & { readonly kind: 'watch' }): Uint8Array {
	return pb.WatchRequest.encode({ create_request: { key: latin1(key), range_end: latin1(rangeEnd) } }).finish();
}

function watchText(bytes: Buffer): string {
	const { created, canceled, cancel_reason, watch_id } = pb.WatchResponse.decode(bytes);
	return `${canceled ? 'canceled' : 'open'}, created ${created}, ID ${watch_id}: ${cancel_reason}`;
}

function keepAliveText(bytes: Buffer): string {
	const { ID, TTL } = pb.LeaseKeepAliveResponse.decode(bytes);
	return `renewed ${ID} for ${TTL}`;
}

export function latin1(text: string): Uint8Array {
	return Uint8Array.from(text, (char) => char.charCodeAt(0));
}
