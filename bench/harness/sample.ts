/** Computes the figures of one load on one system, and formats them for a terminal. */
import type { DriverResult, List } from '../../test/support/loads/driver.ts';
import type { ThreadUsage } from './threads.ts';

/** The label and unit of each figure. CPU, wake-ups and bytes are per request, totaled over all members. Memory is that of the largest member. */
export const FIGURES = {
	throughput: ['throughput', '/s'],
	events: ['events', '/s'],
	p50: ['p50', 'ms'],
	p99: ['p99', 'ms'],
	p999: ['p99.9', 'ms'],
	max: ['longest request', 'ms'],
	writeP50: ['write p50', 'ms'],
	cachedWriteP50: ['write p50 with a cached WAL', 'ms'],
	evictedRatio: ['write p50, evicted / cached', ''],
	writeP99: ['write p99', 'ms'],
	writeP999: ['write p99.9', 'ms'],
	getP50: ['get p50', 'ms'],
	getP99: ['get p99', 'ms'],
	getP999: ['get p99.9', 'ms'],
	eventP50: ['event p50', 'ms'],
	eventP99: ['event p99', 'ms'],
	list: ['list', 's'],
	cpu: ['CPU', 'us'],
	busiestThread: ['busiest thread', 'us'],
	actorThreads: ['actor threads', ''],
	servingWorkers: ['API workers with clients', ''],
	limitUsed: ['busiest thread / its limit', '%'],
	unlimitedCpu: ['CPU of unlimited threads', '%'],
	machineLoad: ['machine busy', '%'],
	wakeUps: ['wake-ups', ''],
	written: ['bytes written', 'KiB'],
	memory: ['anonymous memory', 'MB'],
	fileMemory: ['file-backed memory', 'MB'],
	watcherBytes: ['memory per watcher', 'bytes'],
	clientCpu: ['client CPU', 'us'],
	lateP99: ['generator lag p99', 'ms'],
	longestGap: ['longest gap', 'ms'],
	ready: ['ready after', 's'],
	time: ['time', 'ms'],
	cpuTime: ['total CPU', 'ms'],
	deviceReads: ['device reads', ''],
	deviceWrites: ['device writes', '/s'],
	deviceBytes: ['device throughput', 'MB/s'],
	peerBytes: ['sent between members', 'kB'],
	catchUp: ['current after', 's'],
	startup: ['listening after', 's'],
	wireRatio: ['catch-up without the start / time on the wire', ''],
	failures: ['failed requests', ''],
	elections: ['elections', ''],
	stalls: ['stall reports', ''],
} as const;
export type Figure = keyof typeof FIGURES;

export interface Sample {
	readonly load: string;
	readonly figures: Readonly<Partial<Record<Figure, number>>>;
	readonly lists: readonly List[];
	readonly errors: Readonly<Record<string, number>>;
	/** The threads with at least 1% of the CPU time, busiest first. */
	readonly threads: readonly ThreadUsage[];
}

export interface Observed {
	readonly load: string;
	readonly result: DriverResult;
	readonly threads: readonly ThreadUsage[];
	readonly anonymousMiB: number;
	readonly writtenBytes: number;
}

export function toSample({ load, result, threads, anonymousMiB, writtenBytes }: Observed): Sample {
	const { write, lists, errors } = result;
	const cpu = sum(threads.map((thread) => thread.cpuMicroseconds));
	const costs = {
		cpu,
		busiestThread: threads[0]?.cpuMicroseconds ?? 0,
		wakeUps: sum(threads.map((thread) => thread.wakeUps)),
		...(write.count > 0 && Number.isFinite(writtenBytes) && { written: writtenBytes / 1024 / result.sent }),
		memory: megabytesOf(anonymousMiB),
	};
	const figures = {
		throughput: result.requests / result.seconds,
		...latenciesOf(result),
		...(lists.length > 0 && { list: listSeconds(lists) }),
		...costs,
		clientCpu: (result.cpuSeconds * 1e6) / Math.max(1, result.requests),
		...(load.includes('/s') && { lateP99: result.late.p99 }),
		longestGap: result.longestGap,
	};
	return { load, figures, lists, errors, threads: threads.filter((thread) => thread.cpuMicroseconds >= cpu / 100) };
}

export function latenciesOf({ write, get, both, event }: DriverResult): Sample['figures'] {
	return {
		...(write.count > 0 && { writeP50: write.p50, writeP99: write.p99, writeP999: write.p999 }),
		...(get.count > 0 && { getP50: get.p50, getP99: get.p99, getP999: get.p999 }),
		...(event.count > 0 && { eventP50: event.p50, eventP99: event.p99 }),
		...(both.count > 0 && { p50: both.p50, p99: both.p99, p999: both.p999, max: both.max }),
	};
}

export function megabytesOf(mebibytes: number): number {
	return (mebibytes * 2 ** 20) / 1e6;
}

/** Returns the mean time of a complete list. An unfinished list counts with the fraction that it read. The total is at least one of the 40 pages. */
export function listSeconds(lists: readonly List[]): number {
	return sum(lists.map(({ seconds }) => seconds)) / Math.max(1 / 40, sum(lists.map(({ share }) => share)));
}

/** Three significant digits, without an exponent. */
export function showNumber(value: number): string {
	return value.toFixed(value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2);
}

/** Aligns rows of cells in columns for a terminal. */
export function aligned(rows: readonly (readonly string[])[]): string {
	const width = (column: number): number => Math.max(...rows.map((row) => row[column]?.length ?? 0));
	const lines = rows.map((row) => row.map((cell, column) => cell.padEnd(width(column))).join('  '));
	return lines.map((line) => line.trimEnd()).join('\n');
}

export function describeSample({ figures, lists, errors, threads }: Sample): string {
	const shown = (Object.keys(FIGURES) as Figure[]).flatMap((figure) => {
		const value = figures[figure];
		return value === undefined ? [] : [`${FIGURES[figure][0]} ${showNumber(value)} ${FIGURES[figure][1]}`.trim()];
	});
	const lines = [shown.join(', ')];
	if (lists.length > 0) {
		lines.push(
			`lists: ${lists.map(({ seconds, share, outcome }) => `${showNumber(seconds)} s ${outcome} (${Math.round(100 * share)} %)`).join(', ')}`,
		);
	}
	for (const member of [...new Set(threads.map((thread) => thread.member))].sort()) {
		const own = threads.filter((thread) => thread.member === member);
		const each = own.map((thread) => `${thread.name} ${[thread.cpuMicroseconds, thread.wakeUps, thread.preemptions].map(showNumber).join('/')}`);
		lines.push(`${member === 0 ? 'leader' : 'follower'} threads (us/wake-ups/preemptions): ${each.join(', ')}`);
	}
	if (Object.keys(errors).length > 0) {
		lines.push(`ERRORS ${JSON.stringify(errors)}`);
	}
	return lines.map((line) => `    ${line}`).join('\n');
}

export function sum(values: readonly number[]): number {
	return values.reduce((total, value) => total + value, 0);
}
