/** The case `compaction`: the write latency of the mix while half of the history is compacted. */
import type { Run } from './run.ts';

export async function measureCompaction(run: Run): Promise<void> {
	const { seconds, runs } = run.options;
	let etcdRate: number | null = null;
	for await (const store of run.storesInTurn()) {
		const { system } = store.options;
		await run.pause();
		const full = await store.mix(null, seconds);
		run.recordSample(`${system} highest rate, requests/s`, full, 'throughput');
		const rate = (full.figures.throughput ?? 0) / 2;
		const steps: [string, number][] = [[`${system} at half of its rate`, rate]];
		if (system === 'etcd') {
			etcdRate = rate;
		} else if (etcdRate !== null) {
			steps.unshift([`${system} at half of etcd's rate`, etcdRate]);
		}
		for (const [step, stepRate] of steps) {
			const [quiet, busy] = [`${step}, write p99, ms`, `${step}, write p99 during compaction, ms`];
			// The machine's speed drifts within minutes, so each part of the compaction has its own baseline.
			for (let round = 0; round < runs; round++) {
				run.recordSample(quiet, await store.mix(stepRate, seconds), 'writeP99');
				const during = await store.mixDuringCompaction(stepRate, 0.5 / runs);
				run.recordSample(busy, during.sample, 'writeP99');
				run.record(`${step}, compaction, s`, during.seconds);
			}
		}
	}
}
