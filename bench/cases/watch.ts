/** `npm run bench -- watch`: event delivery to thousands of watchers. Every run gets a new server, so that its memory grows only by the watchers. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Command } from '../../test/support/loads/driver.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import { PREFIX } from '../harness/loads.ts';
import { AGAINST, integer, keysOf, list, parseOptions, RANDOM_SEED, SET_UP, someOf, timing, type Values } from '../harness/options.ts';
import { type Report, setUp } from '../harness/report.ts';
import type { Measured } from '../harness/results.ts';
import { latenciesOf, megabytesOf } from '../harness/sample.ts';
import { type Session, secondsOf, withSession } from '../harness/session.ts';

/** Time for the work and the garbage from creating the watchers to settle before memory is read. */
const SETTLE_MS = 2_000;

/** `clients` are the writers, and `connections` are those of the watchers. */
const BASE = { prefix: PREFIX, keys: 1, perStream: 1, connections: 10, slow: 0, clients: 1 };
const ROWS = {
	'one-key-100': { ...BASE, watchers: 10_000, perStream: 100, awaitsEvents: true },
	'one-key-1': { ...BASE, watchers: 10_000, awaitsEvents: true },
	'thousand-together': { ...BASE, watchers: 1_000, connections: 1, rate: 200, outstanding: 1 },
	'thousand-apart': { ...BASE, watchers: 1_000, connections: 1_000, rate: 200, outstanding: 1 },
	'own-keys': { ...BASE, watchers: 100_000, perStream: 100, keys: 100_000, clients: 50 },
	fast: { ...BASE, watchers: 100, perStream: 10, clients: 10 },
	'fast-and-slow': { ...BASE, watchers: 100, perStream: 10, clients: 10, slow: 1_000 },
};
const SHARED_STREAM = { mode: 'shared-stream', prefix: PREFIX, watchers: 1_000, keys: 200, valueBytes: 16 } as const;
const SHARED_STREAM_ROWS = { 'shared-stream': { ...SHARED_STREAM, pause: 0.005 }, 'shared-stream-rate': { ...SHARED_STREAM, rate: 200 } };
type FleetRow = keyof typeof ROWS;
type RowName = FleetRow | keyof typeof SHARED_STREAM_ROWS;

const OPTIONS = {
	rows: someOf<RowName>([...keysOf(ROWS), ...keysOf(SHARED_STREAM_ROWS)]),
	systems: list('quorate', (name) => name, 'quorate, etcd, own, single or PLACEMENT@CHECKOUT; ratios are relative to the first'),
	against: AGAINST,
	...timing({ runs: 5, seconds: 3, warmup: 2 }),
	valueBytes: integer(256, 8, 'size of each value'),
	seed: RANDOM_SEED,
	...SET_UP,
};
type Options = Omit<Values<typeof OPTIONS>, 'rows' | 'systems'> & { readonly systems?: readonly string[] };

export async function benchWatches(args: readonly string[]): Promise<void> {
	const options = parseOptions('watch [options]', OPTIONS, args);
	const report = setUp('watch', options);
	for (const row of options.rows) {
		await measureWatchers(report, row, options);
	}
	report.finish();
}

export function measureWatchers(report: Report, step: RowName, options: Options): Promise<void> {
	const { systems = ['quorate'], against, runs } = options;
	return report.alternate({ step, systems: [...systems, ...against], runs }, (system) =>
		step === 'shared-stream' || step === 'shared-stream-rate'
			? withSession({ ...options, system, connections: 1 }, (session) => measureSharedStream(session, SHARED_STREAM_ROWS[step]))
			: withSession({ ...options, system, connections: ROWS[step].clients }, (session) => measure(session, ROWS[step], options)),
	);
}

async function measureSharedStream({ driver }: Session, command: Command): Promise<Measured> {
	await pause(SETTLE_MS);
	const result = await driver.run(command);
	return { figures: { time: result.seconds * 1_000, ...latenciesOf(result), clientCpu: (result.cpuSeconds * 1e6) / result.event.count } };
}

async function measure({ driver, cluster }: Session, row: (typeof ROWS)[FleetRow], { seconds, warmup, valueBytes }: Options): Promise<Measured> {
	const { pids, endpoints } = cluster;
	await pause(SETTLE_MS);
	const empty = usageOf(pids);
	const ready = await secondsOf(() => driver.run({ mode: 'fleet', ...row, endpoints }));
	await pause(SETTLE_MS);
	const watcherBytes = ((usageOf(pids).anonymousMiB - empty.anonymousMiB) * 2 ** 20) / (row.watchers + row.slow);
	await driver.run({ mode: 'fleet-puts', ...row, valueBytes, seconds: warmup });
	const before = usageOf(pids);
	const result = await driver.run({ mode: 'fleet-puts', ...row, valueBytes, seconds });
	const after = usageOf(pids);
	const perEvent = 1e6 / Math.max(1, result.event.count);
	const rates = { throughput: result.requests / result.seconds, events: result.event.count / result.seconds };
	const costs = { cpu: (after.cpuSeconds - before.cpuSeconds) * perEvent, clientCpu: result.cpuSeconds * perEvent };
	return { figures: { ...rates, ...latenciesOf(result), ...costs, memory: megabytesOf(after.anonymousMiB), watcherBytes, ready } };
}
