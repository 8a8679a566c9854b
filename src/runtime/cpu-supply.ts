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
	/** True if the calling thread is in a CPU cgroup of its own. A limit there makes the thread slow, but leaves the CPU free for other threads. */
	readonly hasThreadLimit: boolean;
}

/** USER_HZ, the unit of /proc/stat. */
const TICKS_PER_SECOND = 100;
const MICROSECONDS_PER_SECOND = 1_000_000;

export function readCpuSupply(): CpuSupply {
	const { user, system } = process.cpuUsage();
	return {
		cores: Math.min(cpuQuota(), availableParallelism()),
		usedSeconds: (user + system) / MICROSECONDS_PER_SECOND,
		throttledSeconds: throttledSeconds(),
		idleSeconds: idleSecondsOf({ stat: readText('/proc/stat'), status: readText('/proc/self/status') }),
		hasThreadLimit: readText('/proc/thread-self/cgroup') !== readText('/proc/self/cgroup'),
	};
}

/** A CPU that waits for I/O is free too. */
export function idleSecondsOf({ stat, status }: Readonly<Record<'stat' | 'status', string>>): number | null {
	const ranges = (/^Cpus_allowed_list:\s*(\S+)$/m.exec(status)?.[1] ?? '').split(',').map((range) => range.split('-').map(Number));
	const isAllowed = (cpu: number): boolean => ranges.some(([first = 0, last = first]) => first <= cpu && cpu <= last);
	const allowed = [...stat.matchAll(/^cpu(\d+) \d+ \d+ \d+ (\d+) (\d+)/gm)].filter(([, cpu]) => isAllowed(Number(cpu)));
	const ticks = allowed.reduce((sum, [, , idle, waitingForIo]) => sum + Number(idle) + Number(waitingForIo), 0);
	// A sandboxed kernel reports zeros.
	return ticks > 0 ? ticks / TICKS_PER_SECOND : null;
}
