/** Limits the CPU time of a process, or of each of its threads, with cgroups (v1 or v2). Requires Linux and root. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Removes the limit and its cgroups. It can be called after the process has ended. */
export type RemoveLimit = () => void;

const IS_V1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
const ROOT = IS_V1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup';
const THREADS_FILE = IS_V1 ? 'tasks' : 'cgroup.threads';
/** The period of a container's limit. */
const PROCESS_PERIOD_MICROSECONDS = 100_000;
/** Short, so that a limited thread resembles a slow core more than a core that stops and starts. */
const THREAD_PERIOD_MICROSECONDS = 10_000;
/** The threads that run actors (src/config/settings/roles.ts). */
const ACTOR_THREAD = /^(actors|raft|log|store|peer|watch|api)(\/\d+|\+.*)?$/;

/** Limits the whole process to `cores`, as a container does. */
export function limitProcess(pid: number, cores: number): RemoveLimit {
	const group = join(ROOT, `quorate-process-${pid}`);
	mkdirSync(group);
	setQuota(group, cores, PROCESS_PERIOD_MICROSECONDS);
	writeFileSync(join(group, 'cgroup.procs'), String(pid));
	return () => {
		leave(pid);
		rmdirSync(group);
	};
}

/**
 * Limits each actor thread of a running member to `cores`, so that a few cores stand in for many slow ones. The helper threads of V8 and libuv, and
 * the main thread, stay unlimited.
 */
export function limitEachThread(pid: number, cores: number): RemoveLimit {
	const threads = actorThreads(pid);
	if (threads.size === 0) {
		throw new Error(`process ${pid} has no named actor threads`);
	}
	const parent = join(ROOT, `quorate-threads-${pid}`);
	mkdirSync(parent);
	writeFileSync(join(parent, 'cgroup.procs'), String(pid));
	const groups = [...threads.keys()].map((id) => join(parent, String(id)));
	for (const group of groups) {
		mkdirSync(group);
		if (!IS_V1) {
			writeFileSync(join(group, 'cgroup.type'), 'threaded');
			writeFileSync(join(parent, 'cgroup.subtree_control'), '+cpu');
		}
		setQuota(group, cores, THREAD_PERIOD_MICROSECONDS);
	}
	for (const id of threads.keys()) {
		writeFileSync(join(parent, String(id), THREADS_FILE), String(id));
	}
	return () => {
		leave(pid);
		for (const group of [...groups, parent]) {
			rmdirSync(group);
		}
	};
}

/** Returns the names of a member's actor threads, by thread ID. */
export function actorThreads(pid: number): ReadonlyMap<number, string> {
	const all = readdirSync(`/proc/${pid}/task`).map((id) => [Number(id), readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8').trim()] as const);
	return new Map(all.filter(([, name]) => ACTOR_THREAD.test(name)));
}

function setQuota(group: string, cores: number, periodMicroseconds: number): void {
	const quota = Math.round(cores * periodMicroseconds);
	if (IS_V1) {
		writeFileSync(join(group, 'cpu.cfs_period_us'), String(periodMicroseconds));
		writeFileSync(join(group, 'cpu.cfs_quota_us'), String(quota));
	} else {
		writeFileSync(join(group, 'cpu.max'), `${quota} ${periodMicroseconds}`);
	}
}

function leave(pid: number): void {
	if (existsSync(`/proc/${pid}`)) {
		writeFileSync(join(ROOT, 'cgroup.procs'), String(pid));
	}
}
