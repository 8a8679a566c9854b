/** The `lease` commands: grant, revoke, timetolive, list and keep-alive. */
import type Long from 'long';
import { INT_MAX, parseInteger } from '../../../base/arguments/flag-values.ts';
import { now, remainingMs, renewals } from '../../../clients/library/keep-alive.ts';
import { GRPC, isTemporary, RpcError } from '../../../clients/library/rpc-error.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromBigint, longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { type Context, EXIT, Failure, onlyArgument } from '../command.ts';
import type { Fields } from '../fields.ts';
import { formatOf } from '../global-flags.ts';
import { leaseText, parseId } from '../ids.ts';
import { type Member, membersOf, objectOf } from '../json.ts';
import { LEASE } from '../methods.ts';
import { type RpcResponse, textOfError } from '../session.ts';
import { renew, withRaw } from '../session-transport.ts';
import { headerOnly, show } from '../show.ts';

type Header = pb.ResponseHeader.$Properties | null | undefined;

const TIMING = { renewAfter: 1 / 3, lostAfter: 1 };

export async function grant(context: Context): Promise<void> {
	const text = onlyArgument(context, 'lease grant command needs TTL argument');
	const seconds = parseInteger(text, -INT_MAX, INT_MAX);
	if (seconds === null) {
		throw new Failure(EXIT.badArguments, `bad TTL (${text} must be a whole number of seconds)`);
	}
	const response = await withErrorContext('failed to grant lease', context.session.call(LEASE.grant, { TTL: longFromBigint(seconds) }));
	const { header, ID: id, TTL: ttl, error } = response.message;
	show(context, response, {
		simple: () => context.out.line(`lease ${leaseText(id)} granted with TTL(${ttl}s)`),
		fields: (fields) => printIdAndTtl(fields, id, ttl),
		json: () => context.out.line(jsonOf(header, [...idAndTtlMembers(id, ttl), ['Error', JSON.stringify(error ?? '')]])),
	});
}

export async function revoke(context: Context): Promise<void> {
	const id = idArgument(context, 'lease revoke command needs 1 argument');
	const response = await withErrorContext('failed to revoke lease', context.session.call(LEASE.revoke, { ID: id }));
	headerOnly(context, response, `lease ${leaseText(id)} revoked`);
}

export async function timeToLive(context: Context): Promise<void> {
	const { flags, session, out } = context;
	const id = idArgument(context, 'lease timetolive command needs lease ID as argument');
	const response = await session.call(LEASE.timeToLive, { ID: id, keys: flags.isOn('keys') });
	const { header, TTL: ttl, grantedTTL: granted, keys } = response.message;
	const names = (keys ?? []).map((key) => Buffer.from(key));
	show(context, response, {
		simple: () => {
			if (Number(granted ?? 0) === 0 && Number(ttl) === -1) {
				return out.line(`lease ${leaseText(id)} already expired`);
			}
			out.write(`lease ${leaseText(id)} granted with TTL(${granted}s), remaining(${ttl}s)`);
			if (flags.isOn('keys')) {
				out.write(', attached keys([');
				out.write(Buffer.concat(names.flatMap((name, i) => (i === 0 ? [name] : [Buffer.from(' '), name]))));
				out.write('])');
			}
			out.line();
		},
		fields: (fields) => {
			printIdAndTtl(fields, id, ttl);
			fields.unquoted('GrantedTTL', granted ?? 0);
			for (const name of names) {
				fields.quoted('Key', name);
			}
		},
		json: () => {
			const list = names.length === 0 ? 'null' : JSON.stringify(names.map((name) => name.toString('base64')));
			const own: readonly Member[] = [
				['id', String(id)],
				['ttl', String(ttl ?? 0)],
				['granted-ttl', String(granted ?? 0)],
				['keys', list],
			];
			out.line(jsonOf(header, own));
		},
	});
}

export async function list(context: Context): Promise<void> {
	const { session, out } = context;
	const response = await session.call(LEASE.leases, {});
	const { header, leases } = response.message;
	const ids = (leases ?? []).map(({ ID }) => ID ?? longFromNumber(0));
	show(context, response, {
		simple: () => {
			out.line(`found ${ids.length} leases`);
			out.lines(ids.map(leaseText));
		},
		fields: (fields) => {
			for (const id of ids) {
				fields.lease('ID', id);
			}
		},
		json: () => out.line(jsonOf(header, [['leases', `[${ids.map((id) => `{"id":${id}}`).join(',')}]`]])),
	});
}

export async function keepAlive(context: Context): Promise<void> {
	const { flags, session, out } = context;
	const id = idArgument(context, 'lease keep-alive command needs lease ID as argument');
	if (flags.isOn('once')) {
		const response = await renew(session, id);
		if (Number(response.message.TTL ?? 0) <= 0) {
			throw new Failure(EXIT.badConnection, 'etcdserver: requested lease not found');
		}
		return showRenewal(context, response);
	}
	// The TTL is unknown until the first renewal, which is due at once and may take the whole timeout.
	const validity = { sent: now(), renewMs: 0, lostMs: session.commandMs };
	for await (const renewal of renewals({ validity, timing: TIMING }, (timeoutMs) => renew(session, id, timeoutMs).then(withRaw))) {
		if (renewal.kind === 'renewed') {
			showRenewal(context, renewal.response.raw);
			out.flush();
		} else if (!isTransient(renewal.error) || remainingMs(renewal.validity) === 0) {
			throw renewal.error;
		}
	}
	if (formatOf(flags) === 'simple') {
		out.line(`lease ${leaseText(id)} expired or revoked.`);
	}
}

function isTransient(error: unknown): boolean {
	return error instanceof RpcError && (isTemporary(error) || error.code === GRPC.deadlineExceeded);
}

function showRenewal(context: Context, response: RpcResponse<pb.LeaseKeepAliveResponse.$Shape>): void {
	const { header, ID: id, TTL: ttl } = response.message;
	show(context, response, {
		simple: () => context.out.line(`lease ${leaseText(id)} keepalived with TTL(${ttl})`),
		fields: (fields) => printIdAndTtl(fields, id, ttl),
		json: () => context.out.line(jsonOf(header, idAndTtlMembers(id, ttl))),
	});
}

function idArgument(context: Context, usage: string): Long {
	return parseId(onlyArgument(context, usage), { name: '<leaseID>', what: 'lease' });
}

async function withErrorContext<T>(what: string, call: Promise<T>): Promise<T> {
	try {
		return await call;
	} catch (error) {
		throw new Failure(EXIT.error, `${what} (${textOfError(error)})`, { cause: error });
	}
}

function printIdAndTtl(fields: Fields, id: Long | null | undefined, ttl: Long | null | undefined): void {
	fields.lease('ID', id ?? longFromNumber(0));
	fields.unquoted('TTL', ttl ?? 0);
}

function idAndTtlMembers(id: Long | null | undefined, ttl: Long | null | undefined): readonly Member[] {
	return [
		['ID', String(id ?? 0)],
		['TTL', String(ttl ?? 0)],
	];
}

/** As in etcdctl, the header's fields are inlined instead of nested. */
function jsonOf(header: Header, own: readonly Member[]): string {
	return objectOf([...membersOf('etcdserverpb.ResponseHeader', header ?? {}), ...own]);
}
