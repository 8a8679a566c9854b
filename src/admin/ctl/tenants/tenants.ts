/** The `tenant` commands. Each member counts its own watches, requests and rejections, so `status` sums these counters over all voters. */

import { isFromLearner } from '../../../clients/library/rpc-error.ts';
import { showBytes as showSize } from '../../../clients/status/format.ts';
import type { quoratepb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromBigint, longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { type Context, EXIT, Failure, noArguments, onlyArgument } from '../command.ts';
import { showBytes, toJsonBytes } from '../display-bytes.ts';
import { wantsJson } from '../extras/arguments.ts';
import { tableOf } from '../extras/columns.ts';
import { CLUSTER, TENANTS } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import { textOfError } from '../session.ts';

type Tenant = quoratepb.Tenant.$Properties;
type State = quoratepb.TenantState.$Properties;

const COUNTS = ['max_keys', 'max_leases', 'max_watches', 'max_requests'] as const;
const NONE = '-';
const BYTE_UNITS: Readonly<Record<string, number>> = { '': 1, b: 1, kib: 2 ** 10, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40 };

export async function set(context: Context): Promise<void> {
	const { flags, session, out } = context;
	const name = nameArgument(context);
	const states = (await session.call(TENANTS.list, {})).message.tenants;
	const before: Tenant | null = states.find(({ tenant }) => tenant?.name === name)?.tenant ?? null;
	if (before === null && !flags.isGiven('prefix')) {
		throw new Failure(EXIT.badArguments, `tenant ${name} does not exist: creating it requires --prefix`);
	}
	const tenant: Tenant = { ...before, name };
	if (flags.isGiven('prefix')) {
		tenant.prefix = rawBytes(flags.text('prefix'));
	}
	// A tenant has either a user or a role, so setting one clears the other.
	if (flags.isGiven('for-user') || flags.isGiven('for-role')) {
		Object.assign(tenant, { user: flags.text('for-user'), role: flags.text('for-role') });
	}
	if (flags.isGiven('max-bytes')) {
		const bytes = parseByteSize(flags.text('max-bytes'));
		if (bytes === null) {
			throw new Failure(EXIT.badArguments, `--max-bytes=${flags.text('max-bytes')}: must be a size such as 1048576, 512MiB or 1.5GiB`);
		}
		tenant.max_bytes = longFromNumber(bytes);
	}
	for (const field of COUNTS) {
		const flag = field.replace('_', '-');
		if (flags.isGiven(flag)) {
			tenant[field] = longFromBigint(flags.integer(flag));
		}
	}
	await session.call(TENANTS.set, { tenant });
	out.line(`Tenant ${name} ${before === null ? 'added' : 'changed'}`);
}

export async function remove(context: Context): Promise<void> {
	const name = nameArgument(context);
	await context.session.call(TENANTS.remove, { name });
	context.out.line(`Tenant ${name} removed`);
}

export async function list(context: Context): Promise<void> {
	noArguments(context, `${context.args.join(' ')}: this command takes no arguments`);
	const { tenants } = (await context.session.call(TENANTS.list, {})).message;
	if (wantsJson(context.flags)) {
		context.out.line(JSON.stringify(tenants.map(({ tenant }) => toJson(tenant ?? {}))));
		return;
	}
	const columns = [
		{ title: 'TENANT' },
		{ title: 'PREFIX' },
		{ title: 'WHO' },
		...['BYTES', 'KEYS', 'LEASES', 'WATCHES', 'REQUESTS/S'].map((title) => ({ title, isNumber: true })),
	];
	const rows = tenants.map(({ tenant }) => {
		const { name, prefix, max_bytes, max_keys, max_leases, max_watches, max_requests } = tenant ?? {};
		const counts = [max_keys, max_leases, max_watches, max_requests].map((each) => (numberOf(each) === 0 ? NONE : String(each)));
		const bytes = numberOf(max_bytes) === 0 ? NONE : showSize(numberOf(max_bytes));
		return [name ?? '', showBytes(prefix ?? Buffer.of()), subjectOf(tenant ?? {}), bytes, ...counts];
	});
	context.out.lines(tableOf(columns, rows));
}

export async function status(context: Context): Promise<void> {
	noArguments(context, `${context.args.join(' ')}: this command takes no arguments`);
	const { states, missing } = await queryAllMembers(context);
	showStatus(context, states);
	if (missing.length > 0) {
		throw new Failure(EXIT.error, `the figures are incomplete: could not query ${missing.join(', ')}`);
	}
}

function showStatus({ out, flags }: Context, states: readonly State[]): void {
	if (wantsJson(flags)) {
		const figures = (state: State) => ({
			bytes: numberOf(state.bytes),
			keys: numberOf(state.keys),
			leases: numberOf(state.leases),
			watches: numberOf(state.watches),
			requests: numberOf(state.requests),
			refused: numberOf(state.refused),
		});
		out.line(JSON.stringify(states.map((state) => ({ ...toJson(state.tenant ?? {}), has: figures(state) }))));
		return;
	}
	const titles = ['BYTES', 'KEYS', 'LEASES', 'WATCHES', 'REQUESTS', 'REFUSED'];
	const columns = [{ title: 'TENANT' }, ...titles.map((title) => ({ title, isNumber: true }))];
	const rows = states.map(({ tenant, bytes, keys, leases, watches, requests, refused }) => [
		tenant?.name ?? '',
		withPercentage(showSize(numberOf(bytes)), numberOf(bytes), numberOf(tenant?.max_bytes)),
		withPercentage(String(numberOf(keys)), numberOf(keys), numberOf(tenant?.max_keys)),
		numberOf(tenant?.max_leases) === 0 ? NONE : withPercentage(String(numberOf(leases)), numberOf(leases), numberOf(tenant?.max_leases)),
		...[watches, requests, refused].map((each) => String(numberOf(each))),
	]);
	out.lines(tableOf(columns, rows));
}

/** Queries all voters and read replicas, and totals their per-member counters. `missing` names the voters that failed to respond. */
async function queryAllMembers({ session, warn }: Context): Promise<{ readonly states: readonly State[]; readonly missing: readonly string[] }> {
	// Fail early if the user lacks permission. This result is also used if none of the members' advertised URLs is reachable.
	const { tenants } = (await session.call(TENANTS.list, {})).message;
	const { members } = (await session.call(CLUSTER.list, { linearizable: false })).message;
	const totals = new Map<string, State>();
	const missing: string[] = [];
	for (const { clientURLs, name, isLearner } of members) {
		const [url] = clientURLs ?? [];
		const member = url === undefined ? null : session.at(url);
		try {
			for (const state of (await member?.call(TENANTS.list, {}))?.message.tenants ?? []) {
				const known = totals.get(state.tenant?.name ?? '');
				totals.set(state.tenant?.name ?? '', known === undefined ? state : withMember(known, state));
			}
		} catch (error) {
			// The member list does not identify read replicas. Any other learner rejects this call, and has no tenant requests to count.
			if (!isFromLearner(error)) {
				warn(`Warning: ${name || url} is missing from these figures: ${textOfError(error)}`);
			}
			if (!isLearner) {
				missing.push(name || (url ?? ''));
			}
		} finally {
			await member?.close();
		}
	}
	return { states: totals.size === 0 ? tenants : [...totals.values()], missing };
}

function withMember(known: State, state: State): State {
	const sum = (field: 'watches' | 'requests' | 'refused') => longFromNumber(numberOf(known[field]) + numberOf(state[field]));
	return { ...state, watches: sum('watches'), requests: sum('requests'), refused: sum('refused') };
}

function toJson(tenant: Tenant): object {
	const limit = (value: Tenant['max_bytes']): number | null => numberOf(value) || null;
	return {
		name: tenant.name ?? '',
		prefix: toJsonBytes(tenant.prefix ?? Buffer.of()),
		user: tenant.user ?? '',
		role: tenant.role ?? '',
		limits: {
			bytes: limit(tenant.max_bytes),
			keys: limit(tenant.max_keys),
			leases: limit(tenant.max_leases),
			watches: limit(tenant.max_watches),
			requests: limit(tenant.max_requests),
		},
	};
}

function subjectOf({ user, role }: Tenant): string {
	return user ? `user ${user}` : role ? `role ${role}` : 'all';
}

function withPercentage(text: string, value: number, limit: number): string {
	return limit === 0 ? text : `${text} (${Math.round((100 * value) / limit)} %)`;
}

function numberOf(value: Tenant['max_bytes']): number {
	return value?.toNumber() ?? 0;
}

function nameArgument(context: Context): string {
	return onlyArgument(context, `expected one argument, the tenant's name, got ${context.args.length}`);
}

/** Parses sizes such as 1048576, 512MiB and 1.5GiB. Returns null if the text is not a valid size. */
function parseByteSize(text: string): number | null {
	const [, digits = '', unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]*)$/i.exec(text) ?? [];
	const factor = BYTE_UNITS[unit.toLowerCase()];
	const bytes = Math.round(Number(digits) * (factor ?? 0));
	return digits === '' || factor === undefined || !Number.isSafeInteger(bytes) ? null : bytes;
}
