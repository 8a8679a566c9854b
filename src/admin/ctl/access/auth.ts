/** The `auth` commands, which enable or disable authentication and show its status. */
import { RpcError } from '../../../clients/library/rpc-error.ts';
import { type Context, noArguments } from '../command.ts';
import { AUTH } from '../methods.ts';
import { show } from '../show.ts';

const NO_ROOT_ROLE = 'etcdserver: root user does not have root role';

/** etcd requires the root user to have the root role. If the user lacks that role, this command creates the role and grants it. */
export async function enable(context: Context): Promise<void> {
	noArguments(context, 'auth enable command does not accept any arguments');
	const { session, out } = context;
	try {
		await session.call(AUTH.enable, {});
	} catch (error) {
		if (!(error instanceof RpcError && error.message === NO_ROOT_ROLE)) {
			throw error;
		}
		await session.call(AUTH.roleAdd, { name: 'root' }).catch((addError: unknown) => {
			if (!(addError instanceof RpcError && addError.message === 'etcdserver: role name already exists')) {
				throw addError;
			}
		});
		await session.call(AUTH.userGrantRole, { user: 'root', role: 'root' });
		await session.call(AUTH.enable, {});
	}
	out.line('Authentication Enabled');
}

export async function disable(context: Context): Promise<void> {
	noArguments(context, 'auth disable command does not accept any arguments');
	await context.session.call(AUTH.disable, {});
	context.out.line('Authentication Disabled');
}

export async function status(context: Context): Promise<void> {
	noArguments(context, 'auth status command does not accept any arguments');
	const response = await context.session.call(AUTH.status, {});
	const { enabled, authRevision } = response.message;
	show(context, response, {
		simple: () => context.out.lines([`Authentication Status: ${enabled ?? false}`, `AuthRevision: ${authRevision ?? 0}`]),
		fields: (fields) => {
			fields.unquoted('Enabled', enabled ?? false);
			fields.unquoted('AuthRevision', authRevision ?? 0);
		},
	});
}
