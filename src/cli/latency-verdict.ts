/** Derives a --tuning recommendation from the measured RTTs and fsync latencies, and formats the report. */

import type { Measured } from '../admin/doctor/fsync-latency.ts';
import { ELECTION_MARGIN, FSYNCS_PER_ELECTION, RTTS_PER_ELECTION } from '../base/election-factors.ts';
import { quantile } from '../base/quantile.ts';
import { TUNED_ELECTION_MILLISECONDS_MAX, TUNED_ELECTION_MILLISECONDS_MIN, TUNING_TICK_MILLISECONDS } from '../config/ticks.ts';
import { PROFILES } from '../config/tuning-profile.ts';
import { tunedTiming } from '../raft/tuning/timing.ts';

const COLUMN = 12;
const NOTE = 'Each URL: an HTTP round trip from this machine, with no disk write. fsync: one small write and its fdatasync on this machine.';

/** Returns the shortest safe election timeout for the measured RTTs and fsync latencies, rounded up to a whole number of ticks. */
export function electionTimeoutFor(links: readonly Measured[], fsync: Measured): number {
	const rtt = Math.max(0, ...links.flatMap(({ values }) => values));
	const need = ELECTION_MARGIN * (RTTS_PER_ELECTION * rtt + FSYNCS_PER_ELECTION * Math.max(0, ...fsync.values));
	const within = Math.min(TUNED_ELECTION_MILLISECONDS_MAX, Math.max(TUNED_ELECTION_MILLISECONDS_MIN, need));
	return Math.ceil(within / TUNING_TICK_MILLISECONDS) * TUNING_TICK_MILLISECONDS;
}

/** Returns the fastest --tuning profile whose election timeout is at least `electionMs`, or null if there is none. */
export function profileFor(electionMs: number): keyof typeof PROFILES | null {
	const names = ['lan', 'cloud', 'wan'] as const;
	return names.find((name) => PROFILES[name]['election-timeout'] >= electionMs) ?? null;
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
	const heartbeat = tunedTiming(election / TUNING_TICK_MILLISECONDS).heartbeatTicks * TUNING_TICK_MILLISECONDS;
	const profile = profileFor(election);
	const fixed = profile === null ? `none has a long enough election timeout` : `--tuning=${profile}`;
	return [
		head,
		...rows,
		'',
		`--tuning=auto would choose an election timeout of about ${election} ms and a heartbeat interval of ${heartbeat} ms.`,
		`Fixed profile: ${fixed}.`,
		'These measurements were made without load. Load and machine pauses increase latency; --tuning=auto adapts to that, but a fixed profile does not.',
		NOTE,
		'',
	].join('\n');
}

/** Returns the same figures as `describeVerdict`, for --json. */
export function verdictJson(links: readonly Measured[], fsync: Measured, between: readonly Measured[]): object {
	const rowOf = ({ what, values, trouble }: Measured): object => {
		const [min, median, p99, max] = quantilesOf(values);
		return { what, milliseconds: trouble === null ? { min, median, p99, max } : null, problem: trouble };
	};
	const election = isMeasured(links, fsync) ? electionTimeoutFor([...links, ...between], fsync) : null;
	const tuning = election === null ? null : { electionMilliseconds: election, profile: profileFor(election) };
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
