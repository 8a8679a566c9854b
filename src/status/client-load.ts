/** The busiest clients and prefixes and the slowest requests of a cluster, as the dashboard and `top` show them. */

import { must } from '../base/assert.ts';
import { escapeControls } from '../base/text/escape-controls.ts';
import type { MemberRow, SlowCall } from '../protocol/interfaces/dashboard-state.ts';
import { READ_METHODS, WRITE_METHODS } from '../protocol/interfaces/metered-methods.ts';
import { titleOf } from './member-title.ts';
import { methodRatesOf, totalRateOf } from './method-rates.ts';
import type { MemberScrape, StreamState } from './stream-state.ts';

/** Requests per second, across all members. */
export interface PrefixRate {
	readonly prefix: string;
	readonly isV2: boolean;
	readonly reads: number;
	readonly writes: number;
}

export interface ClientRate {
	readonly address: string;
	readonly callsPerSecond: number;
	/** The names of the members that it sends requests to. */
	readonly members: readonly string[];
}

export interface MemberCall extends SlowCall {
	readonly member: string;
}

/** A saturated member is late with its reports. Its figures stay for this long, because they show the reason. */
const AGE_MILLISECONDS_MAX = 10_000;
/** Members measure their clients and prefixes over ten seconds. The rest allows for the delays of reports. */
const RECENT_MILLISECONDS = 10_500;

/** The names of gRPC status codes, indexed by code. */
const STATUSES = [
	'OK',
	'canceled',
	'unknown',
	'invalid argument',
	'deadline exceeded',
	'not found',
	'already exists',
	'permission denied',
	'resource exhausted',
	'failed precondition',
	'aborted',
	'out of range',
	'unimplemented',
	'internal error',
	'unavailable',
	'data loss',
	'unauthenticated',
] as const;

/** Returns the members whose figures describe the present. `silentMs` is the time for which no event has arrived. */
export function currentOf(members: readonly MemberRow[], silentMs = 0): readonly MemberRow[] {
	const unreached = new Set(
		members.flatMap(({ isStale, state }) => (isStale ? [] : (state?.links ?? []))).flatMap(({ id, isUp }) => (isUp ? [] : [id])),
	);
	return members.filter(
		({ id, state, ageMs, isStale }) => state !== null && ageMs + silentMs <= AGE_MILLISECONDS_MAX && !(isStale && unreached.has(id)),
	);
}

/** Returns the scrapes of the last ten seconds, and at least two. */
export function recentScrapes(scrapes: readonly MemberScrape[]): readonly MemberScrape[] {
	const now = scrapes.at(-1)?.at ?? 0;
	return scrapes.filter(({ at }, i) => now - at <= RECENT_MILLISECONDS || i >= scrapes.length - 2);
}

/** Each member reports the fraction of its requests that go to a prefix. Multiplying by the member's request rate gives the prefix's rate. */
export function prefixesOf(members: readonly MemberRow[], scrapes: StreamState['scrapes']): readonly PrefixRate[] {
	const rates = members.flatMap(({ id, state }) => {
		const methods = methodRatesOf(recentScrapes(scrapes.get(id) ?? []));
		const [allReads, allWrites] = [totalRateOf(methods, READ_METHODS), totalRateOf(methods, WRITE_METHODS)];
		return (state?.prefixes ?? []).map(({ prefix, isV2 = false, reads, writes }) => ({
			prefix,
			isV2,
			reads: reads * allReads,
			writes: writes * allWrites,
		}));
	});
	return [...Map.groupBy(rates, ({ isV2, prefix }) => `${isV2} ${prefix}`).values()]
		.map((parts) => ({
			...must(parts[0] ?? null, 'a rate in each group'),
			reads: parts.reduce((sum, { reads }) => sum + reads, 0),
			writes: parts.reduce((sum, { writes }) => sum + writes, 0),
		}))
		.filter(({ reads, writes }) => reads + writes > 0)
		.sort((a, b) => b.reads + b.writes - a.reads - a.writes);
}

export function clientsOf(members: readonly MemberRow[]): readonly ClientRate[] {
	const rates = members.flatMap((member) => (member.state?.callers ?? []).map((caller) => ({ ...caller, member: titleOf(member) })));
	return [...Map.groupBy(rates, ({ address }) => address)]
		.map(([address, parts]) => ({
			address,
			callsPerSecond: parts.reduce((sum, { perSecond }) => sum + perSecond, 0),
			members: parts.map(({ member }) => member),
		}))
		.sort((a, b) => b.callsPerSecond - a.callsPerSecond);
}

export function slowestOf(members: readonly MemberRow[], span: 'minute' | 'hour'): readonly MemberCall[] {
	const calls = members.flatMap((member) => (member.state?.slow[span] ?? []).map((call) => ({ ...call, member: titleOf(member) })));
	return calls.sort((a, b) => b.milliseconds - a.milliseconds);
}

/** Explains what the lists of clients, prefixes and slow requests leave out. Returns null if they are complete. */
export function hiddenNote(members: readonly MemberRow[]): string | null {
	const hidden = new Set(members.map(({ state }) => state?.hidden));
	if (hidden.has('all')) {
		return 'Clients, prefixes and slow requests are hidden, because they reveal keys and addresses. Only a user with the root role sees them.';
	}
	return hidden.has('v2') ? 'The clients and keys of v2 requests are hidden, because v2 requires a login and these figures do not.' : null;
}

/** Formats a key or prefix from a report. A request for the whole keyspace has the key `\0`. */
export function showKey(key: string): string {
	return key === '\0' ? '(all keys)' : escapeControls(key);
}

export function statusName(status: number): string {
	return STATUSES[status] ?? `code ${status}`;
}
