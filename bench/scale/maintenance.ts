/** The case `maintenance`: whether a compaction's cost depends on the live data, and whether frequent compactions hold up other maintenance. */

import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { usageOf } from '../../test/support/processes/usage.ts';
import { secondsOf } from '../harness/session.ts';
import type { LargeMember } from './member.ts';
import type { Run } from './run.ts';
import { Store } from './store.ts';

const VERSIONS = 100_000;
/** The store starts nearly empty, and is then filled without history. */
const INITIAL_GIGABYTES = 0.001;
const SMALL_SHARE = 1 / 8;
const COMPACTION_INTERVAL_MS = 2_000;

export async function measureMaintenance(run: Run): Promise<void> {
	const { gigabytes } = run.options;
	const small = SMALL_SHARE * gigabytes;
	for (const system of run.quorates) {
		const store = await Store.create({ ...run.options, system, gigabytes: INITIAL_GIGABYTES, cgroup: null });
		const remove = (): void => rmSync(store.member.options.directory, { recursive: true, force: true });
		const nameOf = (size: number): string => `${system} CPU time of a compaction beside ${size} GB, s`;
		try {
			remove();
			await store.open();
			await store.write(small, 0);
			await measureCpu(run, store, nameOf(small));
			await measureInterference(run, store);
			await store.write(gigabytes - small, 0);
			await measureCpu(run, store, nameOf(gigabytes));
			run.compare({ of: nameOf(gigabytes), to: nameOf(small) }, { atMost: 1.5 });
		} finally {
			await store.close();
			remove();
		}
	}
}

async function measureCpu(run: Run, store: Store, name: string): Promise<void> {
	const { member } = store;
	await member.compact({ physical: true });
	for (let round = 0; round < run.options.runs; round++) {
		await store.update(VERSIONS);
		const before = usageOf(member.pids).cpuSeconds;
		await member.compact({ physical: true });
		run.record(name, usageOf(member.pids).cpuSeconds - before);
	}
}

async function measureInterference(run: Run, store: Store): Promise<void> {
	const { member, options } = store;
	const jobs = {
		'physical compaction': { prepare: () => store.update(VERSIONS), work: () => member.compact({ physical: true }) },
		defragmentation: { prepare: () => store.settle(), work: () => member.call('maintenance/defragment') },
	};
	for (const [job, { prepare, work }] of Object.entries(jobs)) {
		const [alone, beside] = [`${options.system} ${job}, s`, `${options.system} ${job} beside compactions, s`];
		for (let round = 0; round < run.options.runs; round++) {
			await prepare();
			run.record(alone, await secondsOf(work));
			await prepare();
			run.record(beside, await besideCompactions(member, secondsOf(work)));
		}
		run.compare({ of: beside, to: alone }, { atMost: 3 });
	}
}

/** The first compaction follows the start of the job closely, so that even a short job overlaps with one. */
async function besideCompactions(member: LargeMember, job: Promise<number>): Promise<number> {
	for (let wait = COMPACTION_INTERVAL_MS / 10; ; wait = COMPACTION_INTERVAL_MS) {
		const seconds = await Promise.race([job, sleep(wait, null)]);
		if (seconds !== null) {
			return seconds;
		}
		await member.compact({ physical: false });
	}
}
