/**
 * Groups the test files that share a process in `npm test`. These are mostly unit tests, which take longer to load than to run. Every file can also
 * run alone.
 */
import { readFileSync } from 'node:fs';

/** Maximum number of files per process. */
const FILES_MAX = 32;
const SHAREABLE = /^test\/(unit|paper|transcripts|robustness)\//;
/**
 * A file can share a process if it has top-level tests and no process-wide effects. Changes to the process, its timers or its threads would affect
 * the other files, and so would a server started at the top level.
 */
const HAS_TESTS = /^(test|it|describe)\(/m;
const NEEDS_OWN_PROCESS =
	/\bprocess\.|\bmock\.|\bVirtualClock\b|\bdisableFsync\(|^const .* = await start|from 'node:(child_process|worker_threads|v8)'/m;
/** These files load the whole product and the simulator, and run faster once another file has warmed that code up. */
const SIMULATED = /^test\/sim\/(sim|tuning|placement)\.test\.ts$/;

/**
 * Each group compares quorate with etcd on one shared pair (clients/pair.ts). The order matters: the first file prints revisions, and the last one
 * leaves users behind or compacts.
 */
const PAIRED: readonly (readonly string[])[] = [
	['v3-etcdctl', 'v3-leases', 'v3-concurrency', 'v3-etcdctl-tools', 'v3-auth'],
	['v2-curl', 'v2-etcdctl', 'v2-watch'],
	['node-etcd3', 'node-etcd3-coordination', 'python-etcd', 'python-etcd3'],
].map((names) => names.map((name) => `test/clients/${name}.test.ts`));

/** Puts every file into exactly one group. The fastest groups come last, so that they fill the gaps that the slow ones leave. */
export function groupFiles(files: readonly string[]): readonly (readonly string[])[] {
	const shared = files.filter(canShare);
	const groups = Array.from({ length: Math.ceil(shared.length / FILES_MAX) }, (_, i) => shared.slice(i * FILES_MAX, (i + 1) * FILES_MAX));
	const simulated = files.filter((file) => SIMULATED.test(file));
	const paired = PAIRED.map((names) => names.filter((file) => files.includes(file)));
	const together = [simulated, ...paired].filter((group) => group.length > 0);
	const grouped = new Set([...shared, ...together.flat()]);
	const others = files.filter((file) => !grouped.has(file));
	const [long, quick] = [others.filter((file) => !SHAREABLE.test(file)), others.filter((file) => SHAREABLE.test(file))];
	return [...together, ...long.map((file) => [file]), ...groups, ...quick.map((file) => [file])];
}

function canShare(file: string): boolean {
	const text = readFileSync(file, 'utf8');
	return SHAREABLE.test(file) && HAS_TESTS.test(text) && !NEEDS_OWN_PROCESS.test(text);
}
