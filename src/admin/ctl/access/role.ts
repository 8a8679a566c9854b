/** The `role` commands, which manage roles and their permissions. */
import { authpb, type etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { type Context, EXIT, Failure, noArguments, onlyArgument } from '../command.ts';
import { OPEN_END, prefixEnd } from '../kv/range.ts';
import { AUTH } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import type { RpcResponse } from '../session.ts';
import { headerOnly, show } from '../show.ts';

const { Type } = authpb.Permission;
const TYPES: Readonly<Record<string, authpb.Permission.Type>> = { READ: Type.READ, WRITE: Type.WRITE, READWRITE: Type.READWRITE };
const EMPTY = Buffer.alloc(0);

export async function add(context: Context): Promise<void> {
	const name = roleArgument(context, 'add');
	headerOnly(context, await context.session.call(AUTH.roleAdd, { name }), `Role ${name} created`);
}

export async function remove(context: Context): Promise<void> {
	const role = roleArgument(context, 'delete');
	headerOnly(context, await context.session.call(AUTH.roleDelete, { role }), `Role ${role} deleted`);
}

export async function get(context: Context): Promise<void> {
	const role = roleArgument(context, 'get');
	showRole(context, role, await context.session.call(AUTH.roleGet, { role }));
}

export async function list(context: Context): Promise<void> {
	const { session, out } = context;
	noArguments(context, 'role list command requires no arguments');
	const response = await session.call(AUTH.roleList, {});
	const roles = response.message.roles ?? [];
	show(context, response, {
		simple: () => out.lines(roles),
		fields: (fields) => fields.names('Roles', roles),
	});
}

export async function grantPermission(context: Context): Promise<void> {
	const [name, type = '', ...range] = context.args;
	if (name === undefined || range.length === 0 || range.length > 2) {
		throw new Failure(EXIT.badArguments, 'role grant command requires role name, permission type, and key [endkey] as its argument');
	}
	const permType = TYPES[type.toUpperCase()];
	if (permType === undefined) {
		throw new Failure(EXIT.badArguments, `invalid permission type: ${type} (must be read, write or readwrite)`);
	}
	const { key, end } = permittedRange(context, range);
	const response = await context.session.call(AUTH.roleGrantPermission, { name, perm: { permType, key, range_end: end } });
	headerOnly(context, response, `Role ${name} updated`);
}

export async function revokePermission(context: Context): Promise<void> {
	const [role, ...range] = context.args;
	if (role === undefined || range.length === 0 || range.length > 2) {
		throw new Failure(EXIT.badArguments, 'role revoke-permission command requires role name and key [endkey] as its argument');
	}
	const { key, end } = permittedRange(context, range);
	const response = await context.session.call(AUTH.roleRevokePermission, { role, key, range_end: end });
	const what = end.length === 0 ? `key ${range[0]}` : `range [${range[0]}, ${end.equals(OPEN_END) ? '<open ended>' : `${end})`}`;
	headerOnly(context, response, `Permission of ${what} is revoked from role ${role}`);
}

/** An empty key with --prefix or --from-key selects all keys. */
function permittedRange({ flags }: Context, [key = '', end]: readonly string[]): { readonly key: Buffer; readonly end: Buffer } {
	const [isPrefix, isFromKey] = [flags.isOn('prefix'), flags.isOn('from-key')];
	if (isPrefix && isFromKey) {
		throw new Failure(EXIT.badArguments, '--from-key and --prefix flags are mutually exclusive');
	}
	if (end !== undefined && (isPrefix || isFromKey)) {
		throw new Failure(EXIT.badArguments, `unexpected endkey argument with --${isPrefix ? 'prefix' : 'from-key'} flag`);
	}
	if (key === '') {
		return { key: OPEN_END, end: isPrefix || isFromKey ? OPEN_END : rawBytes(end ?? '') };
	}
	const bytes = rawBytes(key);
	return { key: bytes, end: isPrefix ? prefixEnd(bytes) : isFromKey ? OPEN_END : rawBytes(end ?? '') };
}

export function showRole(context: Context, role: string, response: RpcResponse<pb.AuthRoleGetResponse.$Shape>): void {
	const { out } = context;
	const permissions = response.message.perm ?? [];
	const printSection = (title: string, type: authpb.Permission.Type): void => {
		out.line(title);
		if (role === 'root' && permissions.length === 0) {
			out.line('\t[, <open ended>');
		}
		for (const permission of permissions) {
			if ((permission.permType ?? Type.READ) === type || permission.permType === Type.READWRITE) {
				out.line(Buffer.concat([Buffer.from('\t'), permittedText(permission)]));
			}
		}
	};
	show(context, response, {
		simple: () => {
			out.line(`Role ${role}`);
			printSection('KV Read:', Type.READ);
			printSection('KV Write:', Type.WRITE);
		},
		fields: (fields) => {
			for (const { permType, key, range_end: end } of permissions) {
				out.line(`"PermType" :  ${Type[permType ?? Type.READ]}`);
				fields.quoted('Key', key ?? EMPTY);
				fields.quoted('RangeEnd', end ?? EMPTY);
			}
		},
	});
}

function permittedText({ key, range_end: rangeEnd }: authpb.Permission.$Properties): Buffer {
	const first = Buffer.from(key ?? EMPTY);
	const end = Buffer.from(rangeEnd ?? EMPTY);
	if (end.length === 0) {
		return first;
	}
	// Latin-1 preserves every byte.
	const start = first.toString('latin1');
	const upTo = end.equals(OPEN_END) ? '<open ended>' : `${end.toString('latin1')})`;
	const note = first.length > 0 && prefixEnd(first).equals(end) ? ` (prefix ${start})` : '';
	return Buffer.from(`[${start}, ${upTo}${note}`, 'latin1');
}

function roleArgument(context: Context, command: string): string {
	return onlyArgument(context, `role ${command} command requires role name as its argument`);
}
