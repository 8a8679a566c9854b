/** Copies the source's users and roles, which a watch does not report. Only a snapshot has the password hashes, so each change costs a download. */
import type { ReadView } from '../../base/engine.ts';
import { GRPC, RpcError } from '../../clients/library/rpc-error.ts';
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { NEW_AUTH_STATE, readAuthState, readRoles, readUsers } from '../../state/auth/auth-tree.ts';
import { type Permission, ROOT } from '../../state/auth/operations.ts';
import { toAuthCopy } from '../../state/migration/auth-copy.ts';
import { readEtcdAuth } from '../../storage/etcd/auth.ts';
import type { BboltFileReader } from '../../storage/etcd/bbolt/file-reader.ts';
import type { Session } from './session.ts';
import { withSnapshot } from './snapshot.ts';
import { inParallel, isEtcdError, type SourceClient } from './source.ts';

export function copyAuthOf({ step }: Session, reader: BboltFileReader): Promise<void> {
	return step({ kind: 'auth', auth: toAuthCopy(readEtcdAuth(reader) ?? { ...NEW_AUTH_STATE, users: [], roles: [] }) });
}

/** Copies the users and roles if they differ. With `isFull`, also copies them if the passwords cannot be compared (see `compareAuth`). */
export async function syncAuth(session: Session, isFull: boolean): Promise<void> {
	const found = await compareAuth(session, isFull);
	const own = found === 'different' ? session.local.read(readAuthData) : null;
	if (own?.enabled === false && (await isAuthEnabled(session.source))) {
		// Anonymous access must not continue for the duration of the download.
		await session.step({ kind: 'auth', auth: toAuthCopy({ ...own, enabled: true }) });
	}
	if (found === 'different' || (found === 'similar' && isFull)) {
		await withSnapshot(session, (reader) => copyAuthOf(session, reader));
		session.logger.log('info', "migration: copied etcd's users and roles");
	}
}

/**
 * Compares the source's users and roles with the local copy. Usually the auth revisions are compared. etcd 3.4 does not report its auth revision, so
 * its users, roles and permissions are compared instead. If they match, the result is `similar`, because a password may still differ. Checking
 * whether auth is enabled makes etcd 3.4 log a failed login. Unless `isFull` is set, auth is therefore assumed to stay enabled.
 */
export async function compareAuth({ source, local }: Session, isFull: boolean): Promise<'equal' | 'similar' | 'different'> {
	const status = await source.call('Auth/AuthStatus', pb.AuthStatusRequest.encode({}), pb.AuthStatusResponse).catch((error: unknown) => {
		if (error instanceof RpcError && error.code === GRPC.unimplemented) {
			return null;
		}
		throw error;
	});
	const { enabled, revision } = local.read(readAuthState);
	if (status !== null) {
		return status.enabled === enabled && Math.max(1, status.authRevision.toNumber()) === revision ? 'equal' : 'different';
	}
	const [isEnabled, grants] = await Promise.all([isFull || !enabled ? isAuthEnabled(source) : enabled, grantsOf(source)]);
	const own = local.read((view) => [
		...readUsers(view).map(({ name, roles }) => userLine(name, roles)),
		...readRoles(view).map(({ name, permissions }) => roleLine(name, permissions)),
	]);
	if (isEnabled !== enabled || grants.toSorted().join('\n') !== own.toSorted().join('\n')) {
		return 'different';
	}
	return own.length === 0 ? 'equal' : 'similar';
}

export async function isAuthEnabled(source: SourceClient): Promise<boolean> {
	try {
		await source.call('Auth/Authenticate', pb.AuthenticateRequest.encode({}), pb.AuthenticateResponse);
		return true;
	} catch (error) {
		if (isEtcdError(error, 'authentication is not enabled') || isEtcdError(error, 'authentication failed')) {
			return isEtcdError(error, 'authentication failed');
		}
		throw error;
	}
}

/** Revokes the roles of the source's users, because a fenced source would still serve them stale reads. Users with the root role are exempt. */
export async function revokeRoles({ source, local }: Session): Promise<void> {
	const users = local.read((view) => (readAuthState(view).enabled ? readUsers(view) : []));
	const grants = users.filter(({ roles }) => !roles.includes(ROOT)).flatMap(({ name, roles }) => roles.map((role) => ({ name, role })));
	await inParallel(grants, (grant) =>
		source.call('Auth/UserRevokeRole', pb.AuthUserRevokeRoleRequest.encode(grant), pb.AuthUserRevokeRoleResponse).catch((error: unknown) => {
			if (!isEtcdError(error, 'role is not granted') && !isEtcdError(error, 'user name not found')) {
				throw error;
			}
		}),
	);
}

function readAuthData(view: ReadView): Parameters<typeof toAuthCopy>[0] {
	return { ...readAuthState(view), users: readUsers(view), roles: readRoles(view) };
}

async function grantsOf(source: SourceClient): Promise<readonly string[]> {
	const [{ users }, { roles }] = await Promise.all([
		source.call('Auth/UserList', pb.AuthUserListRequest.encode({}), pb.AuthUserListResponse),
		source.call('Auth/RoleList', pb.AuthRoleListRequest.encode({}), pb.AuthRoleListResponse),
	]);
	const ofUser = async (name: string): Promise<string> =>
		userLine(name, (await source.call('Auth/UserGet', pb.AuthUserGetRequest.encode({ name }), pb.AuthUserGetResponse)).roles);
	const ofRole = async (role: string): Promise<string> => {
		const { perm } = await source.call('Auth/RoleGet', pb.AuthRoleGetRequest.encode({ role }), pb.AuthRoleGetResponse);
		const none = new Uint8Array(0);
		return roleLine(
			role,
			perm.map(({ permType, key, range_end }) => ({ type: permType ?? 0, key: key ?? none, rangeEnd: range_end ?? none })),
		);
	};
	return (await Promise.all([inParallel(users, ofUser), inParallel(roles, ofRole)])).flat();
}

function userLine(name: string, roles: readonly string[]): string {
	return JSON.stringify(['user', name, roles.toSorted()]);
}

/** The root role may do everything, whichever permissions are stored or reported for it. */
function roleLine(name: string, permissions: readonly Permission[]): string {
	const rows = name === ROOT ? [] : permissions.map(({ type, key, rangeEnd }) => `${type} ${[...key]} ${[...rangeEnd]}`);
	return JSON.stringify(['role', name, rows.sort()]);
}
