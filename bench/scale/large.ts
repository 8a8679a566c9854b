/** The case `large`: a member with more data than memory, and its restart after a crash. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../test/support/eventually.ts';
import { errorsOf, type Run } from './run.ts';
import { Store } from './store.ts';

const MEMORY_BYTES_MAX = 8e9;
const ETCD_READY = 'etcd ready after SIGKILL, s';
/** One restart time varies by a quarter. A fourth crash in a row could count as a crash loop, after which startup checks the whole store. */
const CRASHES = 3;

export async function measureLarge(run: Run): Promise<void> {
	if (run.compared.includes('etcd')) {
		await measureRestarts(run, await run.store('etcd'), ETCD_READY);
	}
	for (const system of run.quorates) {
		await withMemoryLimit(async (cgroup) => {
			const store = await Store.create({ ...run.options, system, gigabytes: run.options.largeGigabytes, cgroup });
			try {
				await store.open();
				await measureLimited(run, store);
			} finally {
				await store.close();
			}
		});
	}
}

async function measureLimited(run: Run, store: Store): Promise<void> {
	const { seconds } = run.options;
	const name = `large ${store.options.system}`;
	const { memory, space } = store.filled;
	run.record(`${name} data directory, GB`, space.directory / 1e9);
	for (const [at, megabytes] of memory.entries()) {
		run.record(`${name} anonymous memory at ${10 * (at + 1)}% of the fill, MB`, megabytes);
	}
	const growth = Math.max(...memory.slice(5)) / Math.max(...memory.slice(0, 5));
	run.report.judge(`${name} anonymous memory, second half of the fill / first half`, growth, { atMost: 1.1 });
	const full = await store.mix(null, seconds);
	run.recordSample(`${name} highest rate, requests/s`, full, 'throughput');
	const during = await store.mixDuringCompaction((full.figures.throughput ?? 0) / 2, 0.1);
	run.recordSample(`${name} at half of its rate, write p99 during compaction, ms`, during.sample, 'writeP99');
	run.record(`${name} compaction, s`, during.seconds);
	run.report.judge(`${name} failed requests`, errorsOf(full) + errorsOf(during.sample), { atMost: 0 });
	await measureRestarts(run, store, `${name} ready after SIGKILL, s`);
	run.compare({ of: `${name} ready after SIGKILL, s`, to: ETCD_READY });
}

async function measureRestarts(run: Run, store: Store, name: string): Promise<void> {
	for (let crash = 0; crash < CRASHES; crash++) {
		run.record(name, await store.crash(run.options.seconds));
	}
}

/** Creates a child of this process's memory cgroup, so that the limits of this process also apply to the member. */
async function withMemoryLimit(use: (cgroup: string) => Promise<void>): Promise<void> {
	const own = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
	if (own === undefined || !existsSync(join('/sys/fs/cgroup/memory', own))) {
		throw new Error('the case needs the memory controller of cgroup v1, mounted at /sys/fs/cgroup/memory');
	}
	const cgroup = join('/sys/fs/cgroup/memory', own, `quorate-bench-${process.pid}`);
	const remove = (): void => rmdirSync(cgroup);
	mkdirSync(cgroup);
	try {
		writeFileSync(join(cgroup, 'memory.limit_in_bytes'), String(MEMORY_BYTES_MAX));
		await use(cgroup);
		console.log(`the cgroup used at most ${Math.round(Number(readFileSync(join(cgroup, 'memory.max_usage_in_bytes'), 'utf8')) / 1e6)} MB`);
	} finally {
		await eventually(remove, { what: `${cgroup} to be removed`, withinMs: 30_000 });
	}
}
