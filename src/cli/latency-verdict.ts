/** Predicts the tuned election timeout from the measured RTTs and fsync latencies, and formats the report. */

import type { Measured } from '../admin/doctor/fsync-latency.ts';
import { ELECTION_MARGIN, FSYNCS_PER_ELECTION, RTTS_PER_ELECTION } from '../base/election-factors.ts';
import { quantile } from '../base/quantile.ts';
import { RAFT_OPTIONS } from '../config/options/raft.ts';
import { TUNED_ELECTION_MILLISECONDS_MIN, TUNING_TICK_MILLISECONDS } from '../config/ticks.ts';

const COLUMN = 12;
const NOTE = 'Each URL: an HTTP round trip from this machine, with no disk write. fsync: one small write and its fdatasync on this machine.';

/** Returns the shortest safe election timeout for the measured RTTs and fsync latencies, rounded up to a whole number of ticks. */
export function electionTimeoutFor(links: readonly Measured[], fsync: Measured): number {
	const rtt = Math.max(0, ...links.flatMap(({ values }) => values));
	const need = ELECTION_MARGIN * (RTTS_PER_ELECTION * rtt + FSYNCS_PER_ELECTION * Math.max(0, ...fsync.values));
	const within = Math.min(RAFT_OPTIONS['election-timeout'].max, Math.max(TUNED_ELECTION_MILLISECONDS_MIN, need));
	return Math.ceil(within / TUNING_TICK_MILLISECONDS) * TUNING_TICK_MILLISECONDS;
}

/** `between` holds the RTTs between the members of a running cluster. They count for the recommendation, but are not listed. */
export function describeVerdict(links: readonly Measured[], fsync: Measured, between: readonly Measured[] = []): string {
	const what = Math.max(...[...links, fsync].map((row) => row.what.length));
	const head = `${'milliseconds'.padEnd(what)}${['min', 'median', 'p99', 'max'].map((each) => each.padStart(COLUMN)).join('')}`;
	const rows = [...links, fsync].map((row) => `${row.what.padEnd(what)}${figures(row)}`);
	if (!isMeasured(links, fsync)) {
		return [head, ...rows, '', 'No recommendation: at least one link and the disk must be measured.', NOTE, ''].join('\n');
	}
	const election = electionTimeoutFor([...links, ...between], fsync);
	const needed = `These links and this disk need an election timeout of about ${election} ms. Load and machine pauses can increase that.`;
	const advice =
		election > RAFT_OPTIONS['election-timeout'].default
			? `That is more than the default allows for. Set --tuning=auto --election-timeout=${election} on all members.`
			: 'The default settings allow for that: the members tune the timeout themselves.';
	return [head, ...rows, '', needed, advice, NOTE, ''].join('\n');
}

/** Returns the same figures as `describeVerdict`, for --json. */
export function verdictJson(links: readonly Measured[], fsync: Measured, between: readonly Measured[]): object {
	const rowOf = ({ what, values, trouble }: Measured): object => {
		const [min, median, p99, max] = quantilesOf(values);
		return { what, milliseconds: trouble === null ? { min, median, p99, max } : null, problem: trouble };
	};
	const election = isMeasured(links, fsync) ? electionTimeoutFor([...links, ...between], fsync) : null;
	const tuning = election === null ? null : { electionMilliseconds: election };
	return { links: links.map(rowOf), fsync: rowOf(fsync), tuning };
}

function isMeasured(links: readonly Measured[], fsync: Measured): boolean {
	return links.some(({ values }) => values.length > 0) && fsync.values.length > 0;
}

function quantilesOf(values: readonly number[]): readonly number[] {
	const sorted = values.toSorted((a, b) => a - b);
	return values.length === 0 ? [] : [0, 0.5, 0.99, 1].map((share) => quantile(sorted, share));
}

function figures({ values, trouble }: Measured): string {
	if (trouble !== null) {
		return `  ${trouble}`;
	}
	return quantilesOf(values)
		.map((value) => value.toFixed(3).padStart(COLUMN))
		.join('');
}
