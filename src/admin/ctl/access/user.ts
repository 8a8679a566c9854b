/** The `user` commands, which manage users, their passwords and their roles. */
import { type Context, EXIT, Failure, noArguments, onlyArgument } from '../command.ts';
import { AUTH } from '../methods.ts';
import { promptPassword } from '../password.ts';
import { headerOnly, show } from '../show.ts';
import { showRole } from './role.ts';

export async function add(context: Context): Promise<void> {
	const { flags, session } = context;
	const given = userArgument(context, 'add');
	const hasNoPassword = flags.isOn('no-password');
	const flag = flags.text('new-user-password');
	const colon = hasNoPassword || flag !== '' ? -1 : given.indexOf(':');
	const name = colon === -1 ? given : given.slice(0, colon);
	if (colon === 0) {
		throw new Failure(EXIT.badArguments, 'empty user name is not allowed');
	}
	const password = hasNoPassword ? '' : flag !== '' ? flag : colon === -1 ? await newPassword(context, name) : given.slice(colon + 1);
	headerOnly(context, await session.call(AUTH.userAdd, { name, password, options: { no_password: hasNoPassword } }), `User ${name} created`);
}

export async function remove(context: Context): Promise<void> {
	const name = userArgument(context, 'delete');
	headerOnly(context, await context.session.call(AUTH.userDelete, { name }), `User ${name} deleted`);
}

export async function get(context: Context): Promise<void> {
	const { flags, session, out } = context;
	const name = userArgument(context, 'get');
	const response = await session.call(AUTH.userGet, { name });
	const roles = response.message.roles ?? [];
	if (flags.isOn('detail')) {
		out.line(`User: ${name}`);
		for (const role of roles) {
			out.line();
			showRole(context, role, await session.call(AUTH.roleGet, { role }));
		}
		return;
	}
	show(context, response, {
		simple: () => out.lines([`User: ${name}`, `Roles:${roles.map((role) => ` ${role}`).join('')}`]),
		fields: (fields) => fields.names('Roles', roles),
	});
}

export async function list(context: Context): Promise<void> {
	const { session, out } = context;
	noArguments(context, 'user list command requires no arguments');
	const response = await session.call(AUTH.userList, {});
	const users = response.message.users ?? [];
	show(context, response, {
		simple: () => out.lines(users),
		fields: (fields) => fields.names('Users', users),
	});
}

export async function changePassword(context: Context): Promise<void> {
	const name = userArgument(context, 'passwd');
	const password = await newPassword(context, name);
	headerOnly(context, await context.session.call(AUTH.userChangePassword, { name, password }), 'Password updated');
}

export async function grantRole(context: Context): Promise<void> {
	const { user, role } = userAndRole(context, 'user grant command requires user name and role name as its argument');
	headerOnly(context, await context.session.call(AUTH.userGrantRole, { user, role }), `Role ${role} is granted to user ${user}`);
}

export async function revokeRole(context: Context): Promise<void> {
	const { user, role } = userAndRole(context, 'user revoke-role requires user name and role name as its argument');
	headerOnly(context, await context.session.call(AUTH.userRevokeRole, { name: user, role }), `Role ${role} is revoked from user ${user}`);
}

/** Prompts twice for the password, or reads it once from standard input with --interactive=false. */
async function newPassword({ flags, input }: Context, name: string): Promise<string> {
	if (!flags.isOn('interactive')) {
		return (await input.line({ partial: true }))?.trim() ?? '';
	}
	const password = await promptPassword(`Password of ${name}: `, input);
	if (password === '') {
		throw new Failure(EXIT.badArguments, 'empty password');
	}
	if ((await promptPassword(`Type password of ${name} again for confirmation: `, input)) !== password) {
		throw new Failure(EXIT.badArguments, 'given passwords are different');
	}
	return password;
}

function userArgument(context: Context, command: string): string {
	return onlyArgument(context, `user ${command} command requires user name as its argument`);
}

function userAndRole({ args }: Context, usage: string): { readonly user: string; readonly role: string } {
	const [user, role, ...more] = args;
	if (user === undefined || role === undefined || more.length > 0) {
		throw new Failure(EXIT.badArguments, usage);
	}
	return { user, role };
}
