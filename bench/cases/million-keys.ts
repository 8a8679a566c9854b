/** `npm run bench -- load million-keys`: the memory, put latency, restarts and compaction of a member that holds a million keys in five versions. */
import { setTimeout as pause } from 'node:timers/promises';
import { STORE_WHOLE_CHECK_BYTES_MAX } from '../../src/base/limits.ts';
import { fillManyKeys, MANY_KEYS_RANGE } from '../../test/support/loads/many-keys.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import { KEY_SPACE, LARGE_QUOTA, MANY_PREFIX, manyKeysOption } from '../harness/loads.ts';
import { type BenchMember, WAIT_SECONDS_MAX } from '../harness/member.ts';
import { integer, number, type SET_UP, type Values } from '../harness/options.ts';
import type { Report } from '../harness/report.ts';
import type { Measured } from '../harness/results.ts';
import { megabytesOf } from '../harness/sample.ts';
import { type Session, secondsOf, withoutErrors, withSession } from '../harness/session.ts';

export const IDLE_MS = 10_000;
/** How long the load runs before the compaction starts and after it ends. */
const AROUND_SECONDS = 2;

export const MILLION_OPTIONS = {
	...KEY_SPACE,
	keys: manyKeysOption(1_000_000),
	versions: integer(5, 1, 'writes of each key'),
	runs: integer(5, 1, 'runs of each latency and restart measurement'),
	seconds: number(5, 0.1, 'duration of each latency measurement'),
	rate: integer(200, 1, 'requests per second in the constant-rate measurements'),
};
type Options = Values<typeof MILLION_OPTIONS & typeof SET_UP>;

export async function measureMillionKeys(report: Report, options: Options): Promise<void> {
	const server = { ...options, ...LARGE_QUOTA, system: 'quorate', connections: 1 };
	await withSession(server, (full) => withSession({ ...server, name: 'empty' }, (empty) => measure(report, options, { full, empty })));
}

async function measure(report: Report, options: Options, { full, empty }: Record<'full' | 'empty', Session>): Promise<void> {
	const { keys, versions, valueBytes, runs, seconds, rate } = options;
	const { member } = full;
	const load = { prefix: MANY_PREFIX, keys, valueBytes, seconds };
	const record = (step: string, work: () => Promise<Measured>, runs = 1): Promise<void> =>
		report.alternate({ step, systems: [full], runs }, async () => ({ figures: { ...(await work()).figures, ...memoryOf(member) } }));

	await record('fill in txns of 100 puts', () => measureFill(member, keys * versions, () => fillManyKeys(member.clientUrl, options)));
	await record('idle', () => pause(IDLE_MS, { figures: {} }));
	for (const { driver } of [full, empty]) {
		await driver.run({ mode: 'put', ...load, clients: 1 });
	}
	for (const [step, pace] of Object.entries({ 'put@1': { clients: 1 }, [`put@${rate}/s`]: { rate } })) {
		await report.alternate({ step, systems: [full, empty], runs }, (session) => session.observe(step, { mode: 'put', ...load, ...pace }));
	}

	// A large store is scanned in the background after a restart. That scan must not overlap with the next measurement.
	const restart = async (signal: 'SIGTERM' | 'SIGKILL'): Promise<Measured> => {
		await member.put();
		const measured = await measureRestart(member, signal);
		if (keys * versions * valueBytes > STORE_WHOLE_CHECK_BYTES_MAX) {
			await member.untilLogged('finished the background scan of the store', 500);
		}
		return measured;
	};
	member.waitSeconds = 600;
	await record('restart after SIGTERM', () => restart('SIGTERM'), runs);
	await record('restart after SIGKILL', () => restart('SIGKILL'), runs);
	await record('restart after two SIGKILLs in a row', () => measureRestart(member, 'SIGKILL').then(() => restart('SIGKILL')));

	await full.connect();
	const revision = await member.revision();
	const [label, mixed] = [`mixed@${rate}/s`, { mode: 'put-or-get', ...load, rate, warmup: AROUND_SECONDS }] as const;
	await record(label, () => full.observe(label, mixed).then(withoutErrors));
	await record(`${label} during a compaction of ${keys * (versions - 1)} versions`, async () => {
		const during = await full.observeDuring(label, mixed, () =>
			member.compact({ revision, physical: true }).then(() => pause(1_000 * AROUND_SECONDS)),
		);
		return { figures: { ...withoutErrors(during.sample).figures, time: 1_000 * (during.seconds - AROUND_SECONDS) } };
	});
	const { from, end } = MANY_KEYS_RANGE;
	const { count } = await member.client.range(from, { rangeEnd: end, countOnly: true, deadlineMs: 1_000 * WAIT_SECONDS_MAX });
	if (count !== keys) {
		throw new Error(`after the compaction, the store has ${count} of ${keys} keys`);
	}
}

export function memoryOf({ pids }: BenchMember): Readonly<Record<'memory' | 'fileMemory', number>> {
	const { anonymousMiB, fileMiB } = usageOf(pids);
	return { memory: megabytesOf(anonymousMiB), fileMemory: megabytesOf(fileMiB) };
}

export async function measureFill({ pids }: BenchMember, puts: number, fill: () => Promise<void>): Promise<Measured> {
	const before = usageOf(pids).cpuSeconds;
	const throughput = puts / (await secondsOf(fill));
	return { figures: { throughput, cpu: ((usageOf(pids).cpuSeconds - before) * 1e6) / puts } };
}

export async function measureRestart(member: BenchMember, signal: 'SIGTERM' | 'SIGKILL'): Promise<Measured> {
	await (signal === 'SIGTERM' ? member.stop() : member.kill());
	return { figures: { ready: await secondsOf(() => member.start()) } };
}
