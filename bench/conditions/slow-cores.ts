/** Emulates many slow cores: a cgroup limits each actor thread to a tenth of a core, so that the threads do not compete for the real cores. */
import { must } from '../../src/base/assert.ts';
import { actorThreads, limitEachThread } from '../../test/support/processes/cpu-limits.ts';
import { parseLoad } from '../harness/loads.ts';
import { measureWithLoad, type SampleWithLoad } from '../harness/machine-load.ts';
import type { Measured } from '../harness/results.ts';
import { sum } from '../harness/sample.ts';
import { CONNECTIONS, MANY_CONNECTIONS } from '../harness/session.ts';
import type { Step } from '../runner/case.ts';

export interface SlowLoad {
	/** In the syntax of `bench -- load`. */
	readonly load: string;
	readonly connections: number;
	readonly seconds: number;
}

const CORES_PER_THREAD = 0.1;
/** From this load of the machine, threads and the load generator often wait for a real core, which the emulated machine would not make them do. */
export const MACHINE_LIMIT_PERCENT = 80;
/** An API worker with less than this share of the busiest worker's CPU time had no connection. */
const SERVING_SHARE_MIN = 0.1;
const WARM_UP_SECONDS = 1;
const SETTLE_SECONDS = 1;

export const SLOW_LOADS = {
	puts: { load: 'put@960', connections: 24, seconds: 4 },
	gets: { load: 'get@960', connections: 24, seconds: 4 },
	mix: { load: 'mix@full', connections: CONNECTIONS, seconds: 10 },
} as const satisfies Readonly<Record<string, SlowLoad>>;

/** Runs without the limit, under which V8 would need minutes to optimize. Each worker has its own compiled code, so each needs a connection. */
export const warmEveryWorker: Step<void> = async (session, scale) => {
	await session.connect(session.endpoints, MANY_CONNECTIONS);
	for (const { load } of Object.values(SLOW_LOADS)) {
		await session.fill(load);
		// With the mix's watchers on all these connections, a single worker falls behind by more than a compaction would keep.
		await session.observe(load, { ...parseLoad(load).command, keepsHistory: true, warmup: 0, seconds: 5 * scale });
	}
};

/** Each run has new connections, so the runs sample the kernel's random assignment of connections to API workers. */
export function onSlowCores({ load, connections, seconds }: SlowLoad): Step {
	return async (session, scale) => {
		await session.connect(session.endpoints, connections);
		// V8 discards some optimized code when the load changes.
		await session.measure(load, { warmup: 0, seconds: WARM_UP_SECONDS * scale });
		const pid = must(session.member.pids[0], 'a running member');
		const names = [...actorThreads(pid).values()];
		const removeLimit = limitEachThread(pid, CORES_PER_THREAD);
		const sample = await measureWithLoad(session, load, { warmup: SETTLE_SECONDS * scale, seconds: seconds * scale }).finally(removeLimit);
		return summarize(sample, names);
	};
}

/** Omits the latencies, which mostly show the wait for the cgroup's next period. `limited` has the names of the limited threads. */
export function summarize({ figures, threads, errors, busyPercent: machineLoad }: SampleWithLoad, limited: readonly string[]): Measured {
	const throughput = must(figures.throughput, 'a throughput');
	const cpu = must(figures.cpu, 'a CPU time');
	const actors = threads.filter(({ name }) => limited.includes(name));
	const busiest = must(actors[0], 'a limited thread that used the CPU');
	const workers = actors.filter(({ name }) => name.startsWith('api/')).map(({ cpuMicroseconds }) => cpuMicroseconds);
	const warning = `the machine was the limit (${machineLoad.toFixed(0)} % busy), so this run does not emulate more cores`;
	return {
		figures: {
			throughput,
			cpu,
			actorThreads: limited.length,
			...(workers.length > 0 && { servingWorkers: workers.filter((used) => used >= SERVING_SHARE_MIN * Math.max(...workers)).length }),
			limitUsed: (100 * busiest.cpuMicroseconds * throughput) / (CORES_PER_THREAD * 1e6),
			unlimitedCpu: 100 * (1 - sum(actors.map(({ cpuMicroseconds }) => cpuMicroseconds)) / cpu),
			machineLoad,
		},
		errors,
		threads,
		notes: machineLoad >= MACHINE_LIMIT_PERCENT ? [warning] : [],
	};
}
