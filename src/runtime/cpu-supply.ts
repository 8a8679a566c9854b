/** Reads the counters that show whether another thread of this process would find a free CPU. */
import { availableParallelism } from 'node:os';
import { cpuQuota, readText, throttledSeconds } from './process-limits.ts';

export interface CpuSupply {
	/** The number of cores that the process may use. A container's limit can make it a fraction. */
	readonly cores: number;
	/** The CPU time of the process. */
	readonly usedSeconds: number;
	/** The time for which a CPU limit has stopped the process. */
	readonly throttledSeconds: number;
	/** The idle time of the CPUs on which the process may run, or null if the system does not report it. */
	readonly idleSeconds: number | null;
	/** The time in which those CPUs ran anything, and the time in which they had work but the hypervisor ran another guest. */
	readonly runningSeconds: number;
	readonly stolenSeconds: number;
	/** True if the calling thread is in a CPU cgroup of its own. A limit there makes the thread slow, but leaves the CPU free for other threads. */
	readonly hasThreadLimit: boolean;
}

/** USER_HZ, the unit of /proc/stat. */
const TICKS_PER_SECOND = 100;
/** The columns of /proc/stat. */
const COLUMNS = ['user', 'nice', 'system', 'idle', 'iowait', 'irq', 'softirq', 'steal'] as const;
const MICROSECONDS_PER_SECOND = 1_000_000;

export function readCpuSupply(): CpuSupply {
	const { user, system } = process.cpuUsage();
	return {
		cores: Math.min(cpuQuota(), availableParallelism()),
		usedSeconds: (user + system) / MICROSECONDS_PER_SECOND,
		throttledSeconds: throttledSeconds(),
		...cpuTimesOf({ stat: readText('/proc/stat'), status: readText('/proc/self/status') }),
		hasThreadLimit: readText('/proc/thread-self/cgroup') !== readText('/proc/self/cgroup'),
	};
}

/** A CPU that waits for I/O is free too. */
export function cpuTimesOf({
	stat,
	status,
}: Readonly<Record<'stat' | 'status', string>>): Pick<CpuSupply, 'idleSeconds' | 'runningSeconds' | 'stolenSeconds'> {
	const ranges = (/^Cpus_allowed_list:\s*(\S+)$/m.exec(status)?.[1] ?? '').split(',').map((range) => range.split('-').map(Number));
	const isAllowed = (cpu: number): boolean => ranges.some(([first = 0, last = first]) => first <= cpu && cpu <= last);
	const allowedCount = ranges.reduce((sum, [first = 0, last = first]) => sum + last - first + 1, 0);
	const rows = [...stat.matchAll(/^cpu(\d+) (.*)$/gm)].map(([, cpu, ticks = '']) => ({ cpu: Number(cpu), ticks: ticks.split(' ').map(Number) }));
	// LXC shows only the container's CPUs, and renumbers them from 0, but the list of allowed CPUs has the host's numbers.
	const allowed = rows.length <= allowedCount ? rows : rows.filter(({ cpu }) => isAllowed(cpu));
	const secondsIn = (...names: readonly (typeof COLUMNS)[number][]): number =>
		allowed.flatMap(({ ticks }) => names.map((name) => ticks[COLUMNS.indexOf(name)] ?? 0)).reduce((sum, each) => sum + each, 0) / TICKS_PER_SECOND;
	return {
		// A sandboxed kernel reports zeros.
		idleSeconds: secondsIn('idle', 'iowait') || null,
		runningSeconds: secondsIn('user', 'nice', 'system', 'irq', 'softirq'),
		stolenSeconds: secondsIn('steal'),
	};
}
