/**
 * The memory and CPUs that this process may use. The limits are read from its cgroup and all parents. Node's own functions miss the limits of parents
 * and the CPU quota of cgroup v1, and mistake a soft memory limit for a hard one.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { posix } from 'node:path';

/** Returns an empty string if the file cannot be read. */
type ReadText = (path: string) => string;

/** The memory limit is read once per thread, so that everything derived from it is consistent. */
let memory: number | null = null;

/** Returns the container's memory limit if there is one, otherwise the machine's memory. */
export function memoryBytes(): number {
	memory ??= Math.min(cgroupMemoryBytes(), totalmem());
	return memory;
}

/** Returns the number of threads that can run at once. */
export function cores(): number {
	return Math.min(Math.max(1, Math.floor(cgroupCores())), availableParallelism());
}

/** Returns infinity if there is no limit. */
export function cgroupMemoryBytes(read: ReadText = readText): number {
	const texts = cgroupFolders('memory', read).flatMap((folder) => [
		read(`${folder}/memory.max`),
		// The kernel stalls a process above this limit.
		read(`${folder}/memory.high`),
		// In v1, this includes the limits of parents that a container cannot see.
		/^hierarchical_memory_limit (\d+)$/m.exec(read(`${folder}/memory.stat`))?.[1] ?? read(`${folder}/memory.limit_in_bytes`),
	]);
	return lowest(texts.map(Number));
}

/** Returns infinity if there is no quota. */
export function cgroupCores(read: ReadText = readText): number {
	return lowest(
		cgroupFolders('cpu', read).map((folder) => {
			const v1 = (): string => `${read(`${folder}/cpu.cfs_quota_us`)} ${read(`${folder}/cpu.cfs_period_us`)}`;
			const [quota, period] = (read(`${folder}/cpu.max`) || v1()).split(/\s+/);
			return Number(quota) / Number(period);
		}),
	);
}

/** throttledSeconds runs for every scrape and status report, and the mount table of a busy node is large. */
const cpuFolders = new WeakMap<ReadText, readonly string[]>();

/** Returns the total time for which a CPU quota has kept the process's cgroups from running. */
export function throttledSeconds(read: ReadText = readText): number {
	const folders = cpuFolders.get(read) ?? cgroupFolders('cpu', read);
	cpuFolders.set(read, folders);
	return folders.reduce((total, folder) => {
		const [, unit, count = 0] = /^throttled_(usec|time) (\d+)$/m.exec(read(`${folder}/cpu.stat`)) ?? [];
		return total + Number(count) / (unit === 'usec' ? 1e6 : 1e9);
	}, 0);
}

/** A missing limit is read as 0, -1 or NaN. */
function lowest(limits: readonly number[]): number {
	return Math.min(...limits.filter((limit) => limit > 0));
}

/** Returns the folders of the process's cgroup and of its visible parents. A v1 hierarchy with the controller takes precedence over v2. */
function cgroupFolders(controller: string, read: ReadText): readonly string[] {
	const groups = [...read('/proc/self/cgroup').matchAll(/^\d+:([^:\n]*):(.*)$/gm)];
	const v1 = groups.find(([, controllers = '']) => controllers.split(',').includes(controller));
	const path = (v1 ?? groups.find(([, controllers]) => controllers === ''))?.[2];
	const mounts = [...read('/proc/self/mountinfo').matchAll(/^\S+ \S+ \S+ (\S+) (\S+) .* - (cgroup2?) \S+ (\S+)$/gm)];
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

function readText(path: string): string {
	try {
		return readFileSync(path, 'utf8');
	} catch {
		return '';
	}
}
