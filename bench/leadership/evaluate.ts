/** Computes the figures and verdicts of the leadership cases from recorded requests. Pure. Times are in milliseconds. */
import { check } from '../../test/sim/linearizability/check.ts';
import { byKey, type KeyInterval, REGISTER } from '../../test/sim/linearizability/register.ts';
import { median } from '../../test/support/median.ts';

/** The fields of `Operation` and `Recording` are explained in bench/stock-client/record.go. */
export interface Operation {
	readonly kind: 'put' | 'get' | 'renew';
	readonly endpoint: string;
	readonly key: number;
	readonly value: string;
	readonly sent: number;
	readonly done: number;
	/** Empty if the request succeeded. */
	readonly error: string;
}

export interface Recording {
	readonly operations: readonly Operation[];
	readonly applied: readonly string[];
	readonly watched: readonly (readonly string[])[];
	readonly lostLeases: number;
}

/** A half-open time range. */
export interface Span {
	readonly lo: number;
	readonly hi: number;
}

export interface Verdict {
	/** A `bound` applies only to quorate. A `setup` verdict shows that a run is valid, and applies to etcd too. */
	readonly kind: 'bound' | 'setup';
	readonly text: string;
	readonly isMet: boolean;
}

export interface Report {
	readonly figures: Readonly<Record<string, number | readonly number[] | readonly string[]>>;
	readonly verdicts: readonly Verdict[];
}

const STEPS_MAX = 2_000_000;

/** A value or limit that is not finite comes from missing or failed requests, and never meets a bound. */
export function atMost(what: string, value: number, limit: number): Verdict {
	return { kind: 'bound', text: `${what}: ${rounded(value)}, at most ${rounded(limit)}`, isMet: Number.isFinite(limit) && value <= limit };
}

export function atLeast(what: string, value: number, limit: number): Verdict {
	return { kind: 'setup', text: `${what}: ${rounded(value)}, at least ${rounded(limit)}`, isMet: value >= limit };
}

export function rounded(value: number): number {
	return Math.round(value * 100) / 100;
}

export function merged(...reports: readonly Report[]): Report {
	return { figures: Object.assign({}, ...reports.map(({ figures }) => figures)), verdicts: reports.flatMap(({ verdicts }) => verdicts) };
}

/** Returns, for each span, the longest time without an acknowledged put that overlaps the span. It is Infinity if the puts never resumed. */
export function pauses(operations: readonly Operation[], spans: readonly Span[]): readonly number[] {
	const times = operations.flatMap(({ kind, error, done }) => (kind === 'put' && error === '' ? [done] : [])).sort((a, b) => a - b);
	return spans.map(({ lo, hi }) => {
		let previous = times.findLast((time) => time <= lo) ?? lo;
		let longest = 0;
		for (const time of [...times.filter((each) => each > lo), Number.POSITIVE_INFINITY]) {
			if (previous >= hi) {
				break;
			}
			longest = Math.max(longest, time - previous);
			previous = time;
		}
		return longest;
	});
}

/** Returns the median latency of the puts sent in the span, or NaN if there were none. A failed put counts as infinitely slow. */
export function writeP50(operations: readonly Operation[], { lo, hi }: Span): number {
	const puts = operations.filter(({ kind, sent }) => kind === 'put' && sent >= lo && sent < hi);
	return puts.length === 0 ? Number.NaN : median(puts.map(({ sent, done, error }) => (error === '' ? done - sent : Number.POSITIVE_INFINITY)));
}

export function countOf(operations: readonly Operation[], kind: Operation['kind'], outcome: 'failed' | 'succeeded'): number {
	return operations.filter((each) => each.kind === kind && (each.error === '') === (outcome === 'succeeded')).length;
}

/** Counts the requests and their failures, and checks the guarantees that hold in every case. */
export function audit(recording: Recording): Report {
	const { operations, applied } = recording;
	const stored = new Set(applied);
	const lost = operations.filter(({ kind, error, value }) => kind === 'put' && error === '' && !stored.has(value)).length;
	const figures: Record<string, Report['figures'][string]> = {};
	for (const [kind, name] of [
		['put', 'writes'],
		['get', 'reads'],
		['renew', 'renewals'],
	] as const) {
		const own = operations.filter((each) => each.kind === kind);
		if (own.length > 0) {
			const longest = own.reduce((most, { sent, done }) => Math.max(most, done - sent), 0);
			figures[`${name}: sent, failed, longest ms`] = [own.length, countOf(own, kind, 'failed'), longest];
		}
	}
	const errors = operations.flatMap(({ kind, error }) => (error === '' ? [] : [`${kind}: ${error}`]));
	figures['errors'] = [...new Set(errors)].map((text) => `${errors.filter((each) => each === text).length} x ${text}`);
	const verdicts = [
		atLeast('acknowledged writes', countOf(operations, 'put', 'succeeded'), 1),
		atMost('writes applied twice', applied.length - stored.size, 0),
		atMost('acknowledged writes missing from the store', lost, 0),
		atMost('keys whose history did not pass the linearizability checker', rejectedKeys(recording), 0),
	];
	return { figures, verdicts };
}

/** Returns the number of watchers that did not receive exactly the store's history, in order. */
export function wrongWatchers({ applied, watched }: Recording): number {
	return watched.filter((values) => values.length !== applied.length || values.some((value, i) => value !== applied[i])).length;
}

/** A failed put may take effect at any later time. It is left out if the store's history shows that it never did. */
function rejectedKeys({ operations, applied }: Recording): number {
	const stored = new Set(applied);
	const history = operations.flatMap(({ kind, key, value, sent, done, error }): KeyInterval[] => {
		if (kind === 'renew' || (error !== '' && (kind === 'get' || !stored.has(value)))) {
			return [];
		}
		const action = { kind: kind === 'put' ? 'write' : 'read', value: value === '' ? null : value } as const;
		return [{ key: `${key}`, action, invoked: sent, returned: error === '' ? done : Number.POSITIVE_INFINITY }];
	});
	return [...byKey(history).values()].filter((part) => check(REGISTER, part, { stepsMax: STEPS_MAX }).kind !== 'linearizable').length;
}
