/** The case `space`: the disk space that compression saves, and the throughput that it costs. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { FULL_LOAD_CLIENTS } from '../harness/loads.ts';
import type { Run } from './run.ts';
import { Store, WARMUP_SECONDS } from './store.ts';

export const GIGABYTES_MIN = 0.2;
const PAIR = ['own', 'off'] as const;

export async function measureSpace(run: Run): Promise<void> {
	const { systems } = run.options;
	for (const system of systems) {
		const { space } = (await run.store(system)).filled;
		run.record(`${system} data directory, GB`, space.directory / 1e9);
		run.record(`${system} store file, GB`, space.storeFile / 1e9);
	}
	for (const system of run.quorates) {
		for (const what of ['data directory, GB', 'store file, GB']) {
			run.compare({ of: `${system} ${what}`, to: `etcd ${what}` });
		}
	}
	if (PAIR.every((system) => systems.includes(system))) {
		await measureMix(run);
		await measureSecrets(run);
	}
}

/**
 * Each run starts with its store fully cached. Otherwise, the result depends on which store has been idle for longer and has lost more of its
 * cached pages. This also denies compression its advantage of needing less cache.
 */
async function measureMix(run: Run): Promise<void> {
	const { runs, seconds } = run.options;
	await run.release('etcd');
	await run.release('single');
	await run.pause();
	// Round -1 is a warm-up.
	for (let round = -1; round < runs; round++) {
		for (const system of orderFor(round, PAIR)) {
			const store = await run.store(system);
			store.loadIntoCache();
			const sample = await store.mix(null, seconds);
			run.recordSample(`${system} ${round < 0 ? 'warm-up' : 'mix'}, requests/s`, sample, 'throughput');
		}
	}
	run.compare({ of: 'own mix, requests/s', to: 'off mix, requests/s' }, { atLeast: 0.9 });
	for (const system of PAIR) {
		await run.release(system);
	}
}

/** Reverses the order in every other round, so that a drift in the machine's speed favors neither system. */
function orderFor<T>(round: number, pair: readonly T[]): readonly T[] {
	return round % 2 === 0 ? pair : pair.toReversed();
}

/** Uses small stores of its own, because these puts would add gigabytes to the stores that are kept. */
async function measureSecrets(run: Run): Promise<void> {
	const { runs, seconds } = run.options;
	const dataRoot = join(run.options.dataRoot, 'scale-secrets');
	const command = { mode: 'secret-puts', clients: FULL_LOAD_CLIENTS, warmup: WARMUP_SECONDS, seconds } as const;
	const stores: Store[] = [];
	try {
		for (const system of PAIR) {
			stores.push(await Store.create({ ...run.options, system, dataRoot, gigabytes: GIGABYTES_MIN, cgroup: null }));
			await stores.at(-1)?.open();
		}
		await run.pause();
		for (let round = 0; round < runs; round++) {
			for (const store of orderFor(round, stores)) {
				run.recordSample(`${store.options.system} secrets, puts/s`, await store.measure('secret-puts@full', command), 'throughput');
			}
		}
	} finally {
		await Promise.all(stores.map((store) => store.close()));
		rmSync(dataRoot, { recursive: true, force: true });
	}
	run.compare({ of: 'own secrets, puts/s', to: 'off secrets, puts/s' }, { atLeast: 0.95 });
}
