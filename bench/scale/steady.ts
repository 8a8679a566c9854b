/** The case `steady`: the mix at half of the highest rate for a long time, with compactions as kube-apiserver requests them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { usageOf } from '../../test/support/processes/usage.ts';
import type { Run } from './run.ts';
import type { Store } from './store.ts';

const INTERVAL_SECONDS = 300;
/** The first two compactions delete the history of the fill, so the trend is judged after them. */
const SETTLING_INTERVALS = 2;
const TREND_MAX = 1.1;

export async function measureSteady(run: Run): Promise<void> {
	for await (const store of run.storesInTurn()) {
		const { system } = store.options;
		await run.pause();
		// A cold cache and cold code would lower the highest rate, and so the load.
		store.loadIntoCache();
		await store.mix(null, 2 * run.options.seconds);
		const full = await store.mix(null, run.options.seconds);
		run.recordSample(`${system} highest rate, requests/s`, full, 'throughput');
		const { sample } = await store.mixDuring('regular compactions', (full.figures.throughput ?? 0) / 2, () => compactRegularly(run, store));
		run.recordSample(`${system} steady write p99, ms`, sample, 'writeP99');
	}
	for (const system of run.quorates) {
		run.report.judge(`${system} longest compaction, s`, Math.max(...run.valuesOf(`${system} compaction, s`)), { atMost: INTERVAL_SECONDS / 2 });
		for (const name of [`${system} in use, GB`, `${system} anonymous memory, MiB`]) {
			const values = run.valuesOf(name).slice(SETTLING_INTERVALS);
			const half = Math.floor(values.length / 2);
			run.report.judge(`${name}: second half / first half`, Math.max(...values.slice(half)) / Math.max(...values.slice(0, half)), {
				atMost: TREND_MAX,
			});
		}
		run.compare({ of: `${system} steady write p99, ms`, to: 'etcd steady write p99, ms' }, { atMost: 0.5 });
	}
}

/** Each compaction keeps the history of the latest interval. */
async function compactRegularly(run: Run, store: Store): Promise<void> {
	const { member, options } = store;
	let revision = store.takeHistory(0.5);
	for (let passed = 0; passed < 60 * run.options.minutes; passed += INTERVAL_SECONDS) {
		const [began, next] = [performance.now(), await member.revision()];
		const interval = sleep(INTERVAL_SECONDS * 1_000);
		await member.compact({ revision, physical: true });
		run.record(`${options.system} compaction, s`, (performance.now() - began) / 1_000);
		revision = next;
		await interval;
		run.record(`${options.system} in use, GB`, Number((await member.status()).dbSizeInUse) / 1e9);
		run.record(`${options.system} anonymous memory, MiB`, usageOf(member.pids).anonymousMiB);
		// The mix creates events that live for an hour, so the live data grows until then.
		const { count } = await member.call<{ readonly count: string }>('kv/range', { key: btoa('\0'), range_end: btoa('\0'), count_only: true });
		run.record(`${options.system} live keys`, Number(count));
	}
}
