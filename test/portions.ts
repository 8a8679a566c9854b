/** Which test files share a process in a whole run: unit tests, which take longer to load than to test. Each can run by itself as well. Used by run.ts. */
import { readFileSync } from 'node:fs';

/** In one process. */
const FILES_MAX = 16;
const SHARING = /^test\/(unit|paper|transcripts|robustness)\//;
/** Tests at the top of the file. What is done to the process, its timers and threads, would be done to all, and so would be a server of the file's. */
const HAS_TESTS = /^(test|it|describe)\(/m;
const KEEPS_TO_ITSELF = /\bprocess\.|\bmock\.|\bturnFlushesOff\(|^const .* = await start|from 'node:(child_process|worker_threads|v8)'/m;
/** They load all of the product and of the simulator, and are quicker where another has run it before. */
const SIMULATED = /^test\/sim\/(sim|tuning)\.test\.ts$/;

/** They compare quorate with etcd on one pair (clients/pair.ts), in this order: the first prints revisions, the last leaves users or compacts. */
const PAIRED: readonly (readonly string[])[] = [
	['v3-etcdctl', 'v3-leases', 'v3-concurrency', 'v3-etcdctl-tools', 'v3-auth'],
	['v2-curl', 'v2-etcdctl', 'v2-watch'],
	['node-etcd3', 'node-etcd3-coordination', 'python-etcd', 'python-etcd3'],
].map((names) => names.map((name) => `test/clients/${name}.test.ts`));

/** Every file once. The quickest come last: they fill up what the long ones leave. */
export function portionsOf(files: readonly string[]): readonly (readonly string[])[] {
	const shared = files.filter(canShare);
	const portions = Array.from({ length: Math.ceil(shared.length / FILES_MAX) }, (_, i) => shared.slice(i * FILES_MAX, (i + 1) * FILES_MAX));
	const simulated = files.filter((file) => SIMULATED.test(file));
	const paired = PAIRED.map((names) => names.filter((file) => files.includes(file)));
	const together = [simulated, ...paired].filter((portion) => portion.length > 0);
	const placed = new Set([...shared, ...together.flat()]);
	const others = files.filter((file) => !placed.has(file));
	const [long, quick] = [others.filter((file) => !SHARING.test(file)), others.filter((file) => SHARING.test(file))];
	return [...together, ...long.map((file) => [file]), ...portions, ...quick.map((file) => [file])];
}

function canShare(file: string): boolean {
	const text = readFileSync(file, 'utf8');
	return SHARING.test(file) && HAS_TESTS.test(text) && !KEEPS_TO_ITSELF.test(text);
}
