/** Builds results of `quorate bench` without a cluster. */
import { compare } from '../../../../src/admin/ctl/bench/comparison.ts';
import { RESULT_FORMAT, type RequestName, type Result, type Row, type Step } from '../../../../src/admin/ctl/bench/result.ts';
import { Series } from '../../../../src/admin/ctl/bench/series.ts';

export const SECONDS = 30;

/** The requests are spread evenly over the run. */
export function rowWith(member: string, request: RequestName, ...latencies: readonly number[]): Row {
	const series = new Series(null);
	for (const [i, milliseconds] of latencies.entries()) {
		series.record({ second: (i * SECONDS) / latencies.length, milliseconds });
	}
	return { member, request, ...series.figures() };
}

export function stepWith(rows: readonly Row[]): Step {
	return { rate: 1, seconds: SECONDS, rows, generator: { requests: rows.length, late: 0, delayMax: 0 }, elections: [] };
}

/** The first member is the leader. */
export function resultOfRows(names: readonly string[], rows: readonly Row[]): Result {
	const members = names.map((name, i) => ({ id: name, name, role: i === 0 ? ('leader' as const) : ('follower' as const), url: name }));
	const head = { format: RESULT_FORMAT, startedAt: 'today', product: 'etcd', prefix: '/', valueBytes: 4, limitMilliseconds: null } as const;
	return { ...head, members, steps: [stepWith(rows)], breakdown: null, notes: names, comparison: null };
}

/** All puts take the same time. */
export function resultWith(names: readonly string[], milliseconds: number): Result {
	const rows = names.map((name) => rowWith(name, 'put', ...Array(SECONDS).fill(milliseconds)));
	return resultOfRows(names, rows);
}

export function compared(result: Result, earlier: Result): Result {
	return { ...result, comparison: compare(result, earlier) };
}
