import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCgroup, ThrottleMeter } from '../../../src/runtime/process-limits.ts';

const NONE = Number.POSITIVE_INFINITY;
const V2 = '30 23 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n';
const v1 = (root: string): string =>
	`${V2}31 23 0:27 ${root} /cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n32 23 0:28 / /cpuset ro - cgroup cgroup rw,cpuset\n33 23 0:29 ${root} /memory ro - cgroup cgroup rw,memory\n`;
const v1Groups = (path: string): string => `5:cpuset:/\n4:memory:${path}\n3:cpu,cpuacct:${path}\n0::/\n`;

for (const [what, groups, mounts, files, expected] of [
	['a system without cgroups', '', '', {}, [NONE, NONE, 0]],
	['v2 without limits', '0::/a\n', V2, { '/cg/a/memory.max': 'max\n', '/cg/a/cpu.max': 'max 100000\n' }, [NONE, NONE, 0]],
	[
		'a v2 container',
		'0::/\n',
		V2,
		{ '/cg/memory.max': '512\n', '/cg/cpu.max': '50000 100000\n', '/cg/cpu.stat': 'nr_throttled 40\nthrottled_usec 2000000\n' },
		[512, 0.5, 2],
	],
	[
		"a v2 container that also mounts the host's tree",
		'0::/\n',
		`${V2}40 23 0:26 /../.. /host ro - cgroup2 cgroup2 rw\n`,
		{ '/cg/memory.max': '512' },
		[512, NONE, 0],
	],
	[
		'v2 with lower limits on a parent',
		'0::/slice/unit\n',
		V2,
		{ '/cg/slice/memory.max': '256\n', '/cg/slice/unit/memory.max': '512\n', '/cg/slice/cpu.max': '200000 100000\n' },
		[256, 2, 0],
	],
	[
		'a v1 container with a soft memory limit',
		v1Groups('/kubepods/pod1'),
		v1('/kubepods/pod1'),
		{
			'/memory/memory.limit_in_bytes': '4096\n',
			'/memory/memory.soft_limit_in_bytes': '256\n',
			'/cpu,cpuacct/cpu.cfs_quota_us': '100000\n',
			'/cpu,cpuacct/cpu.cfs_period_us': '100000\n',
			'/cpu,cpuacct/cpu.stat': 'throttled_time 3000000000\n',
		},
		[4_096, 1, 3],
	],
	[
		'a v1 container whose parent has the memory limit',
		v1Groups('/pod/a'),
		v1('/pod/a'),
		{
			'/memory/memory.limit_in_bytes': '9223372036854771712\n',
			'/memory/memory.stat': 'cache 1\nhierarchical_memory_limit 128\n',
			'/cpu,cpuacct/cpu.cfs_quota_us': '-1\n',
			'/cpu,cpuacct/cpu.cfs_period_us': '100000\n',
		},
		[128, NONE, 0],
	],
	[
		'a v1 container with a systemd escape in its name',
		v1Groups('/a\\x2db/c'),
		v1('/a\\134x2db'),
		{ '/memory/c/memory.limit_in_bytes': '64\n' },
		[64, NONE, 0],
	],
]) {
	test(`process limits: ${what}`, () => {
		const read = (path) => ({ '/proc/self/cgroup': groups, '/proc/self/mountinfo': mounts, ...files })[path] ?? '';
		const cgroup = readCgroup(read);
		assert.deepEqual([cgroup.memoryBytes, cgroup.cores, new ThrottleMeter(cgroup, read).seconds()], expected);
	});
}

/** Returns the throttled seconds between two readings. Each has the throttled periods of 100 ms and the throttled seconds of a pod and its container. */
function throttledBetween(...readings: readonly Record<'pod' | 'container', readonly [periods: number, seconds: number]>[]): number {
	const files = new Map([
		['/proc/self/cgroup', '0::/pod/container\n'],
		['/proc/self/mountinfo', V2],
	]);
	const read = (path: string): string => files.get(path) ?? (path.endsWith('/cpu.max') ? '50000 100000\n' : '');
	const meter = new ThrottleMeter(readCgroup(read), read);
	const [before, after] = readings.map(({ pod, container }) => {
		for (const [folder, [periods, seconds]] of Object.entries({ pod, 'pod/container': container })) {
			files.set(`/cg/${folder}/cpu.stat`, `nr_throttled ${periods}\nthrottled_usec ${seconds * 1e6}\n`);
		}
		return meter.seconds();
	});
	return after - before;
}

test('process limits: throttling: the same limit on a pod and its container counts once', () => {
	assert.equal(throttledBetween({ pod: [0, 0], container: [0, 0] }, { pod: [10, 0.5], container: [10, 0.75] }), 0.75);
});

test('process limits: throttling: eight throttled CPUs count for no more than the throttled periods', () => {
	assert.equal(throttledBetween({ pod: [0, 0], container: [0, 0] }, { pod: [0, 0], container: [10, 7] }), 1);
});

test("process limits: throttling: a pod's higher total does not hide the throttling of its container", () => {
	assert.equal(throttledBetween({ pod: [9_000, 500], container: [0, 0] }, { pod: [9_000, 500], container: [10, 0.5] }), 0.5);
});
