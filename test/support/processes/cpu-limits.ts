/** Limits the CPU time of a process, or of each of its threads, with cgroups (v1 or v2). Requires Linux and root. */
import { accessSync, constants, existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orNull } from '../../../src/base/reason.ts';
// Turns SIGINT and SIGTERM into an exit, which removes the cgroups.
import '../cleanup.ts';

/** Removes the limit and its cgroups. It can be called after the process has ended, and is called anyway when this process exits. */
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

const BUSY_ATTEMPTS_MAX = 250;
const BUSY_PAUSE_MS = 20;

/** Throws if this process cannot set CPU limits. */
export function requireCpuLimits(): void {
	const hasController = IS_V1 || /\bcpu\b/.test(orNull(() => readFileSync(join(ROOT, 'cgroup.subtree_control'), 'utf8')) ?? '');
	if (!hasController || orNull(() => accessSync(ROOT, constants.W_OK)) === null) {
		throw new Error(`CPU limits need root, and a writable ${ROOT} with the cpu controller of cgroups enabled`);
	}
}

/** Limits the whole process to `cores`, as a container does. */
export function limitProcess(pid: number, cores: number): RemoveLimit {
	const group = join(ROOT, `quorate-process-${pid}`);
	const removeLimit = removerOf(pid, [group]);
	mkdirSync(group);
	setQuota(group, cores, PROCESS_PERIOD_MICROSECONDS);
	writeFileSync(join(group, 'cgroup.procs'), String(pid));
	return removeLimit;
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
	const groups = [...threads.keys()].map((id) => join(parent, String(id)));
	const removeLimit = removerOf(pid, [...groups, parent]);
	mkdirSync(parent);
	writeFileSync(join(parent, 'cgroup.procs'), String(pid));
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
	return removeLimit;
}

/** Returns the names of a member's actor threads, by thread ID. */
export function actorThreads(pid: number): ReadonlyMap<number, string> {
	const nameOf = (id: string): string => orNull(() => readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8').trim()) ?? '';
	const all = readdirSync(`/proc/${pid}/task`).map((id) => [Number(id), nameOf(id)] as const);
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

/** `groups` are removed in this order, and need not exist. */
function removerOf(pid: number, groups: readonly string[]): RemoveLimit {
	const remove = (): void => {
		process.off('exit', remove);
		// This fails if the process has ended.
		orNull(() => writeFileSync(join(ROOT, 'cgroup.procs'), String(pid)));
		for (const group of groups.filter((each) => existsSync(each))) {
			removeGroup(group);
		}
	};
	process.once('exit', remove);
	return remove;
}

/** A thread that is exiting cannot be moved, and keeps its cgroup busy for a moment. */
function removeGroup(group: string): void {
	for (let attempt = 1; attempt < BUSY_ATTEMPTS_MAX; attempt++) {
		if (orNull(() => rmdirSync(group)) !== null) {
			return;
		}
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BUSY_PAUSE_MS);
	}
	rmdirSync(group);
}
