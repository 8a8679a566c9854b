/** The `check` commands: `perf` tests whether a cluster sustains a write load, and `datascale` measures the memory that keys use. */

import { setTimeout as pause } from 'node:timers/promises';
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import { reasonOf } from '../../../base/reason.ts';
import { readMetric } from '../../../base/text/metric-lines.ts';
import { untilSignal } from '../../../clients/signals.ts';
import { readPage, sendRequest } from '../../../net/http1/client.ts';
import { countFormatter } from '../bars.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { ProgressBar } from '../progress-bar.ts';
import { cleanUp, type Measured, mustBeEmpty, putMany } from './check-load.ts';

const PERF_LOADS = {
	s: { perSecond: 150, clients: 50 },
	m: { perSecond: 1_000, clients: 200 },
	l: { perSecond: 8_000, clients: 500 },
	xl: { perSecond: 15_000, clients: 1_000 },
} as const;
const DATASCALE_LOADS = {
	s: { keys: 10_000, clients: 50 },
	m: { keys: 100_000, clients: 200 },
	l: { keys: 1_000_000, clients: 500 },
	xl: { keys: 3_000_000, clients: 1_000 },
} as const;
const ALIASES: Readonly<Record<string, keyof typeof PERF_LOADS>> = {
	...{ s: 's', small: 's', m: 'm', medium: 'm', l: 'l', large: 'l', xl: 'xl', xLarge: 'xl' },
};
const PERF_BYTES = { keyBytes: 256, valueBytes: 1024 };
const DATASCALE_BYTES = { keyBytes: 512, valueBytes: 512 };
const THROUGHPUT_MIN = 0.9;
const SLOWEST_SECONDS_MAX = 0.5;
const DEVIATION_SECONDS_MAX = 0.1;

const METRICS_MILLISECONDS = 60_000;
const METRICS_BYTES_MAX = 16 * 2 ** 20;

export async function perf(context: Context): Promise<void> {
	const { flags, out } = context;
	const { perSecond, clients } = PERF_LOADS[loadOf(context)];
	const prefix = flags.text('prefix');
	await mustBeEmpty(context, prefix);
	const stop = untilSignal();
	const milliseconds = flags.milliseconds('duration');
	let startedAt: number | null = null;
	let started = 0;
	const next = async (): Promise<boolean> => {
		// Pace the requests evenly, because bursts would be a different workload.
		startedAt ??= performance.now();
		const at = startedAt + (started++ * MILLISECONDS_PER_SECOND) / perSecond;
		if (at >= startedAt + milliseconds || stop.aborted) {
			return false;
		}
		await pause(Math.max(at - performance.now(), 0), undefined, { signal: stop }).catch(() => {});
		return !stop.aborted;
	};
	const progress = new ProgressBar(countFormatter('writes'));
	progress.total = Math.floor((perSecond * milliseconds) / MILLISECONDS_PER_SECOND);
	const measured = await putMany(context, { prefix, clients, ...PERF_BYTES, next, done: () => progress.advance() });
	progress.end();
	await cleanUp(context, prefix, !stop.aborted);
	if (stop.aborted) {
		throw new Failure(EXIT.interrupted, 'interrupted; the test keys were deleted');
	}
	const verdicts = [...errorLines(measured), ...judge(measured, perSecond)];
	const isGood = verdicts.every((line) => line.startsWith('PASS'));
	out.lines([...verdicts, isGood ? 'PASS' : 'FAIL']);
	if (!isGood) {
		throw new Failure(EXIT.error, '');
	}
}

function judge({ seconds, latencies }: Measured, perSecond: number): readonly string[] {
	const rate = latencies.length / seconds;
	const slowest = latencies.reduce((most, each) => Math.max(most, each), 0);
	const mean = latencies.reduce((sum, each) => sum + each, 0) / Math.max(latencies.length, 1);
	const deviation = Math.sqrt(latencies.reduce((sum, each) => sum + (each - mean) ** 2, 0) / Math.max(latencies.length, 1));
	return [
		rate / perSecond <= THROUGHPUT_MIN
			? `FAIL: Throughput too low: ${Math.floor(rate) + 1} writes/s`
			: `PASS: Throughput is ${Math.floor(rate) + 1} writes/s`,
		slowest > SLOWEST_SECONDS_MAX ? `Slowest request took too long: ${slowest.toFixed(6)}s` : `PASS: Slowest request took ${slowest.toFixed(6)}s`,
		deviation > DEVIATION_SECONDS_MAX ? `Stddev too high: ${deviation.toFixed(6)}s` : `PASS: Stddev is ${deviation.toFixed(6)}s`,
	];
}

export async function datascale(context: Context): Promise<void> {
	const { flags, out } = context;
	const { keys, clients } = DATASCALE_LOADS[loadOf(context)];
	const prefix = flags.text('prefix');
	await mustBeEmpty(context, prefix);
	const before = await residentBytes(context, 'before');
	const bytes = DATASCALE_BYTES.keyBytes + DATASCALE_BYTES.valueBytes;
	out.line(`Start data scale check for work load [${keys} key-value pairs, ${bytes} bytes per key-value, ${clients} concurrent clients].`);
	out.flush();
	const stop = untilSignal();
	let started = 0;
	const next = async (): Promise<boolean> => started++ < keys && !stop.aborted;
	const progress = new ProgressBar(countFormatter('keys'));
	progress.total = keys;
	const measured = await putMany(context, { prefix, clients, ...DATASCALE_BYTES, next, done: () => progress.advance() });
	progress.end();
	const after = stop.aborted ? before : await residentBytes(context, 'after').finally(() => out.flush());
	await cleanUp(context, prefix, !stop.aborted);
	if (stop.aborted) {
		throw new Failure(EXIT.interrupted, 'interrupted; the test keys were deleted');
	}
	const errors = errorLines(measured);
	if (errors.length > 0) {
		out.lines(errors);
		throw new Failure(EXIT.error, '');
	}
	out.line(`PASS: Approximate system memory used : ${((after - before) / 2 ** 20).toFixed(2)} MB.`);
}

function errorLines({ errors }: Measured): readonly string[] {
	return errors.size === 0 ? [] : ['FAIL: too many errors', ...[...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}`)];
}

function loadOf({ flags }: Context): keyof typeof PERF_LOADS {
	const load = ALIASES[flags.text('load')];
	if (load === undefined) {
		throw new Failure(EXIT.badFeature, `unknown load option ${flags.text('load')}: must be s, m, l or xl`);
	}
	return load;
}

/** Reads the resident memory (RSS) of the first endpoint's member from /metrics. */
async function residentBytes({ session }: Context, when: 'before' | 'after'): Promise<number> {
	const { endpoints, tls } = await session.connection();
	const [endpoint = ''] = endpoints;
	const url = new URL('/metrics', /^https?:/.test(endpoint) ? endpoint : `${tls === undefined ? 'http' : 'https'}://${endpoint}`);
	try {
		const response = await sendRequest(url, { tls: tls ?? {}, timeoutMs: METRICS_MILLISECONDS });
		const { status, text } = await readPage(response, { bytesMax: METRICS_BYTES_MAX });
		const bytes = readMetric(text.split('\n'), 'process_resident_memory_bytes');
		if (status !== 200 || bytes === null) {
			throw new Error(status === 200 ? 'the metric is missing' : `status ${status}`);
		}
		return bytes;
	} catch (error) {
		throw new Failure(EXIT.error, `Could not read process_resident_memory_bytes ${when} the put operations: ${url}: ${reasonOf(error)}`);
	}
}
