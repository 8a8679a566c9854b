/**
 * Predicts the errors for requests that Debian's etcd accepts but later versions reject (known-differences.md, `auth-advisories`). The expected error
 * is found by sending etcd other requests, which change nothing and which 3.4 already authorizes correctly. A request that is predicted to fail is
 * not sent to etcd.
 */
import Long from 'long';
import type { Operation } from '../random-v3/requests.ts';
import { RPCS } from '../random-v3/system.ts';
import { type Caller, latin1 } from './caller.ts';
import type { AnyRequest } from './steps.ts';

interface RequiredAccess {
	readonly access: 'read' | 'write';
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
}

const NO_END = new Uint8Array(0);
export const REFUSAL = /^status (?:3: etcdserver: user name is empty|16: etcdserver: invalid auth token|7: etcdserver: permission denied)$/;
const INVALID = 'status 3: etcdserver: invalid auth management';
const LEASE_LIST = { kind: 'lease_list' } as const;

/** Returns the error that the request must get, whatever etcd 3.4 would respond. Returns null if etcd's own response can be used. */
export async function expectedError(etcd: Caller, request: AnyRequest, token: string | null, user: string): Promise<string | null> {
	switch (request.kind) {
		case 'member_list':
		case 'status':
		case 'alarm_list':
		case 'lease_grant':
		case 'lease_revoke':
			return authErrorOf(etcd, { kind: 'user_get', name: user }, token);
		case 'compact':
			return authErrorOf(etcd, { kind: 'user_list' }, token);
		case 'role_grant_permission':
			return (await authErrorOf(etcd, { kind: 'user_list' }, token)) ?? (isInverted(request) ? INVALID : null);
		case 'lease_time_to_live':
			return checkPermissions(etcd, token, user, request.keys ? await onLease(etcd, request.id, 'read') : []);
		case 'lease_keep_alive':
			return checkPermissions(etcd, token, user, await onLease(etcd, request.id, 'write'));
		case 'lease_list':
			return checkPermissions(etcd, token, user, await onAnyLease(etcd));
		case 'watch':
			return checkPermissions(etcd, token, user, [need('read', { key: request.key || '\0', rangeEnd: request.rangeEnd })]);
		case 'txn':
			return checkPermissions(etcd, token, user, await needsOf(etcd, request));
		default:
			return null;
	}
}

/** See `auth-inverted` in known-differences.md. */
function isInverted({ key, rangeEnd }: { readonly key: string; readonly rangeEnd: string }): boolean {
	return rangeEnd !== '' && rangeEnd !== '\0' && key >= rangeEnd;
}

async function authErrorOf(etcd: Caller, request: AnyRequest, token: string | null): Promise<string | null> {
	const { text } = await etcd.send(request, token, 0);
	return REFUSAL.test(text) && !(request.kind === 'user_get' && text.startsWith('status 7')) ? text : null;
}

/** Returns an error unless the user has all needed permissions. The probe is a txn branch that is never taken, but is still authorized. */
async function checkPermissions(etcd: Caller, token: string | null, user: string, needs: readonly RequiredAccess[]): Promise<string | null> {
	const authError = await authErrorOf(etcd, { kind: 'user_get', name: user }, token);
	if (authError !== null || needs.length === 0) {
		return authError;
	}
	const failure = needs.map(({ access, key, rangeEnd }) => {
		const message = { key, range_end: rangeEnd };
		return access === 'read' ? { request_range: message } : { request_delete_range: message };
	});
	const { text } = await etcd.call(RPCS.txn, { compare: [], success: [], failure }, token, () => 'ok');
	return REFUSAL.test(text) ? text : null;
}

/** Returns the permissions needed for the keys of a lease. etcd 3.4 lists those keys without authentication. */
async function onLease(etcd: Caller, id: number, access: RequiredAccess['access']): Promise<RequiredAccess[]> {
	const { keys } = await etcd.call(RPCS.lease_time_to_live, { ID: Long.fromNumber(id), keys: true }, null, () => '');
	return keys.map((key) => ({ access, key, rangeEnd: NO_END }));
}

async function onAnyLease(etcd: Caller): Promise<RequiredAccess[]> {
	const { text } = await etcd.send(LEASE_LIST, null, 0);
	const { leases } = JSON.parse(text) as { readonly leases?: readonly string[] };
	const all: RequiredAccess[] = [];
	for (const id of leases ?? []) {
		all.push(...(await onLease(etcd, Number(id), 'read')));
	}
	return all;
}

async function needsOf(etcd: Caller, operation: Operation): Promise<RequiredAccess[]> {
	switch (operation.kind) {
		case 'range':
			return [need('read', operation)];
		case 'delete':
			return operation.prevKv ? [need('write', operation), need('read', operation)] : [need('write', operation)];
		case 'put': {
			const point = { key: operation.key, rangeEnd: '' };
			const others = operation.lease === 0 ? [] : await onLease(etcd, operation.lease, 'write');
			return [need('write', point), ...(operation.prevKv ? [need('read', point)] : []), ...others];
		}
		case 'txn': {
			const all = operation.compares.map((compare) => need('read', compare));
			for (const each of [...operation.success, ...operation.failure]) {
				all.push(...(await needsOf(etcd, each)));
			}
			return all;
		}
	}
}

function need(access: RequiredAccess['access'], { key, rangeEnd }: { readonly key: string; readonly rangeEnd: string }): RequiredAccess {
	return { access, key: latin1(key), rangeEnd: latin1(rangeEnd) };
}
