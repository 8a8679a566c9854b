/**
 * The memory, CPUs and threads that this process may use, according to its cgroup, all parents and `ulimit`. Node's own functions miss the limits of
 * parents and the CPU quota of cgroup v1, and mistake a soft memory limit for a hard one.
 */

import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { posix } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { orNull } from '../base/reason.ts';

/** Returns an empty string if the file cannot be read. */
type ReadText = (path: string) => string;

/** A limit that is not set is infinite. */
interface Cgroup {
	readonly memoryBytes: number;
	readonly cores: number;
	readonly memoryFolders: readonly string[];
	readonly cpuFolders: readonly string[];
	readonly pidsFolders: readonly string[];
}

/** How much of a limit is unused. */
export interface Headroom {
	/** The name and value of the limit, for messages. */
	readonly limit: string;
	readonly free: number;
}

const MACHINE_BYTES = totalmem();
const SHARED_NAME = 'quorate cgroup';
const KIBIBYTE = 1_024;
const VIRTUAL_MEMORY_LIMITS = [
	{ name: 'ulimit -v (LimitAS=)', limitLabel: 'Max address space', usageLabel: 'VmSize:' },
	{ name: 'ulimit -d (LimitDATA=)', limitLabel: 'Max data size', usageLabel: 'VmData:' },
];

/** All bundles and threads share one reading, so that everything derived from it is consistent. The mount table of a busy node is also large. */
function ownCgroup(): Cgroup {
	const cgroup = (getEnvironmentData(SHARED_NAME) as Cgroup | undefined) ?? readCgroup(readText);
	setEnvironmentData(SHARED_NAME, cgroup);
	return cgroup;
}

/** Returns the container's memory limit if there is one, otherwise the machine's memory. */
export function memoryBytes(): number {
	return Math.min(ownCgroup().memoryBytes, MACHINE_BYTES);
}

/** Like `memoryBytes`, but reads the limit again, because a container can be resized. A limit that cannot be read counts as that of the start. */
export function currentMemoryBytes(): number {
	const limit = memoryLimitOf(ownCgroup().memoryFolders, readText);
	return Number.isFinite(limit) ? Math.min(limit, MACHINE_BYTES) : memoryBytes();
}

/** Returns the number of threads that can run at once. */
export function cores(): number {
	return Math.min(Math.max(1, Math.floor(ownCgroup().cores)), availableParallelism());
}

/** Returns the container's CPU limit in cores, or infinity. It is read again, because a container can be resized. */
export function cpuQuota(): number {
	return cpuQuotaOf(ownCgroup().cpuFolders, readText);
}

export function readCgroup(read: ReadText): Cgroup {
	const tables = { groups: read('/proc/self/cgroup'), mounts: read('/proc/self/mountinfo') };
	const memoryFolders = cgroupFolders('memory', tables);
	const cpuFolders = cgroupFolders('cpu', tables);
	return {
		memoryBytes: memoryLimitOf(memoryFolders, read),
		cores: cpuQuotaOf(cpuFolders, read),
		memoryFolders,
		cpuFolders,
		pidsFolders: cgroupFolders('pids', tables),
	};
}

function cpuQuotaOf(folders: readonly string[], read: ReadText): number {
	return lowest(folders.map((folder) => bandwidthOf(folder, read)).map(({ quota, period }) => quota / period));
}

/** Returns the CPU time that a cgroup may use in each period. Both are in microseconds. */
function bandwidthOf(folder: string, read: ReadText): { readonly quota: number; readonly period: number } {
	const v1 = (): string => `${read(`${folder}/cpu.cfs_quota_us`)} ${read(`${folder}/cpu.cfs_period_us`)}`;
	const [quota, period] = (read(`${folder}/cpu.max`) || v1()).split(/\s+/);
	return { quota: Number(quota), period: Number(period) };
}

function memoryLimitOf(folders: readonly string[], read: ReadText): number {
	const texts = folders.flatMap((folder) => [
		read(`${folder}/memory.max`),
		// The kernel stalls a process above this limit.
		read(`${folder}/memory.high`),
		// In v1, this includes the limits of parents that a container cannot see.
		/^hierarchical_memory_limit (\d+)$/m.exec(read(`${folder}/memory.stat`))?.[1] ?? read(`${folder}/memory.limit_in_bytes`),
	]);
	return lowest(texts.map(Number));
}

/** Measures the time for which a CPU quota has kept the process from running. It grows by at most about a second per second. */
export class ThrottleMeter {
	readonly #folders: readonly string[];
	readonly #read: ReadText;
	#before: readonly { readonly seconds: number; readonly periods: number }[] = [];
	#seconds = 0;

	constructor({ cpuFolders }: Cgroup, read: ReadText) {
		this.#folders = cpuFolders;
		this.#read = read;
	}

	seconds(): number {
		const levels = this.#folders.map((folder) => {
			const stat = this.#read(`${folder}/cpu.stat`);
			const [, unit, time = 0] = /^throttled_(usec|time) (\d+)$/m.exec(stat) ?? [];
			const periods = Number(/^nr_throttled (\d+)$/m.exec(stat)?.[1]);
			return { seconds: Number(time) / (unit === 'usec' ? 1e6 : 1e9), periods, periodSeconds: bandwidthOf(folder, this.#read).period / 1e6 };
		});
		const increases = levels.map(({ seconds, periods, periodSeconds }, i) => {
			const before = this.#before[i] ?? { seconds: 0, periods: 0 };
			// The kernel sums the time over all CPUs, but the process cannot be stopped for longer than the periods in which it was throttled.
			const bound = (periods - before.periods) * periodSeconds;
			return Math.min(seconds - before.seconds, Number.isNaN(bound) ? Number.POSITIVE_INFINITY : bound);
		});
		this.#before = levels;
		// A cgroup and its parent, such as a container and its pod, stop the process at the same time.
		this.#seconds += Math.max(0, ...increases);
		return this.#seconds;
	}
}

let throttleMeter: ThrottleMeter | null = null;

/** Each thread has its own count. */
export function throttledSeconds(): number {
	throttleMeter ??= new ThrottleMeter(ownCgroup(), readText);
	return throttleMeter.seconds();
}

/** Returns the most threads that can still be started, or null without a limit. `ulimit -u` also counts the user's other processes, which are unknown. */
export function threadHeadroom(): Headroom | null {
	const ofCgroups = ownCgroup().pidsFolders.map((folder) => {
		const max = Number.parseInt(readText(`${folder}/pids.max`), 10);
		return { limit: `pids.max (TasksMax=) is ${max}`, free: max - Number(readText(`${folder}/pids.current`)) };
	});
	const max = procNumber('limits', 'Max processes');
	const ofUser = { limit: `ulimit -u (LimitNPROC=) is ${max}`, free: max - procNumber('status', 'Threads:') };
	// The kernel does not apply the user's limit to root.
	return tightest(process.getuid?.() === 0 ? ofCgroups : [...ofCgroups, ofUser]);
}

/** Returns the bytes of virtual memory that can still be reserved, or null without a limit. */
export function virtualMemoryHeadroom(): Headroom | null {
	return tightest(
		VIRTUAL_MEMORY_LIMITS.map(({ name, limitLabel, usageLabel }) => {
			const bytesMax = procNumber('limits', limitLabel);
			return { limit: `${name} is ${bytesMax / KIBIBYTE} KiB`, free: bytesMax - procNumber('status', usageLabel) * KIBIBYTE };
		}),
	);
}

function tightest(headrooms: readonly Headroom[]): Headroom | null {
	return headrooms.filter(({ free }) => !Number.isNaN(free)).sort((a, b) => a.free - b.free)[0] ?? null;
}

/** Returns NaN if the value is "unlimited", or if there is no /proc. */
function procNumber(file: 'limits' | 'status', label: string): number {
	return Number(new RegExp(`^${label}\\s+(\\d+)`, 'm').exec(readText(`/proc/self/${file}`))?.[1]);
}

/** A missing limit is read as 0, -1 or NaN. */
function lowest(limits: readonly number[]): number {
	return Math.min(...limits.filter((limit) => limit > 0));
}

/** Returns the folders of the process's cgroup and of its visible parents. A v1 hierarchy with the controller takes precedence over v2. */
function cgroupFolders(controller: string, tables: Readonly<Record<'groups' | 'mounts', string>>): readonly string[] {
	const groups = [...tables.groups.matchAll(/^\d+:([^:\n]*):(.*)$/gm)];
	const v1 = groups.find(([, controllers = '']) => controllers.split(',').includes(controller));
	const path = (v1 ?? groups.find(([, controllers]) => controllers === ''))?.[2];
	const mounts = [...tables.mounts.matchAll(/^\S+ \S+ \S+ (\S+) (\S+) .* - (cgroup2?) \S+ (\S+)$/gm)];
	// A root above the cgroup namespace belongs to a bind mount of the host's tree, in which the process's path is unknown.
	const mount = mounts.findLast(
		([, root = '', , type, options = '']) =>
			!root.startsWith('/..') && (v1 === undefined ? type === 'cgroup2' : options.split(',').includes(controller)),
	);
	if (path === undefined || mount === undefined) {
		return [];
	}
	const [root = '', point = ''] = mount.slice(1, 3).map(unescapeMount);
	// A container mounts its own cgroup as the root.
	const below = posix.relative(root, path);
	const names = below === '' || below.startsWith('..') ? [] : below.split('/');
	return [point, ...names.map((_, i) => posix.join(point, ...names.slice(0, i + 1)))];
}

/** The kernel writes spaces and backslashes as octal escapes. */
function unescapeMount(text: string): string {
	return text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));
}

/** Returns an empty string if the file cannot be read. */
export function readText(path: string): string {
	return orNull(() => readFileSync(path, 'utf8')) ?? '';
}
