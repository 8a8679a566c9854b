/** Reads the CPU time and context switches of each thread of a server from /proc. */
import { readdirSync, readFileSync } from 'node:fs';
import { withDescendants } from '../../test/support/processes/usage.ts';

export interface ThreadUsage {
	/** The index of the thread's member. The leader is 0. */
	readonly member: number;
	readonly name: string;
	readonly cpuMicroseconds: number;
	/** Voluntary context switches: how often the thread slept and was woken. */
	readonly wakeUps: number;
	readonly preemptions: number;
}

/** Keyed by thread ID. */
export type Threads = ReadonlyMap<string, ThreadUsage>;

export function readThreads(members: readonly number[]): Threads {
	const threads = new Map<string, ThreadUsage>();
	for (const [member, root] of members.entries()) {
		for (const pid of withDescendants([root])) {
			for (const id of unlessExited(() => readdirSync(`/proc/${pid}/task`)) ?? []) {
				const usage = unlessExited(() => readThread(`/proc/${pid}/task/${id}`, member));
				if (usage !== null) {
					threads.set(id, usage);
				}
			}
		}
	}
	return threads;
}

/** Returns each thread's usage per request between two readings, busiest first. */
export function perRequest(before: Threads, after: Threads, requests: number): readonly ThreadUsage[] {
	const used = [...after].map(([id, thread]) => {
		const share = (field: 'cpuMicroseconds' | 'wakeUps' | 'preemptions'): number => (thread[field] - (before.get(id)?.[field] ?? 0)) / requests;
		return { ...thread, cpuMicroseconds: share('cpuMicroseconds'), wakeUps: share('wakeUps'), preemptions: share('preemptions') };
	});
	return used.sort((a, b) => b.cpuMicroseconds - a.cpuMicroseconds);
}

function readThread(path: string, member: number): ThreadUsage {
	const status = readFileSync(`${path}/status`, 'utf8');
	const field = (name: string): string => new RegExp(`^${name}:\\s+(.*)$`, 'm').exec(status)?.[1] ?? '';
	return {
		member,
		name: field('Name'),
		cpuMicroseconds: Number.parseInt(readFileSync(`${path}/schedstat`, 'utf8'), 10) / 1_000,
		wakeUps: Number(field('voluntary_ctxt_switches')),
		preemptions: Number(field('nonvoluntary_ctxt_switches')),
	};
}

function unlessExited<T>(read: () => T): T | null {
	try {
		return read();
	} catch {
		return null;
	}
}
