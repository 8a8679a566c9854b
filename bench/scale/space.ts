/** The case `space`: the disk space that compression saves, and the throughput that it costs. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { FULL_LOAD_CLIENTS } from '../suite/loads.ts';
import type { Run } from './run.ts';
import { Store, WARMUP_SECONDS } from './store.ts';

export const GIGABYTES_MIN = 0.2;
const PAIR = ['own', 'off'] as const;

export async function measureSpace(run: Run): Promise<void> {
	const { systems, runs, seconds } = run.options;
	for (const system of systems) {
		const { space } = (await run.store(system)).filled;
		run.record(`${system} data directory, GB`, space.directory / 1e9);
		run.record(`${system} store file, GB`, space.storeFile / 1e9);
	}
	for (const system of run.quorates) {
		for (const what of ['data directory, GB', 'store file, GB']) {
			run.compare({ of: `${system} ${what}`, to: `etcd ${what}` }, { atMost: 0.35 });
		}
	}
	if (!PAIR.every((system) => systems.includes(system))) {
		return;
	}
	for (let round = 0; round < runs; round++) {
		for (const system of PAIR) {
			run.recordSample(`${system} mix, requests/s`, await (await run.store(system)).mix(null, seconds), 'throughput');
		}
	}
	run.compare({ of: 'own mix, requests/s', to: 'off mix, requests/s' }, { atLeast: 0.9 });
	await measureSecrets(run);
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
		for (let round = 0; round < runs; round++) {
			for (const store of stores) {
				run.recordSample(`${store.options.system} secrets, puts/s`, await store.measure('secret-puts@full', command), 'throughput');
			}
		}
	} finally {
		await Promise.all(stores.map((store) => store.close()));
		rmSync(dataRoot, { recursive: true, force: true });
	}
	run.compare({ of: 'own secrets, puts/s', to: 'off secrets, puts/s' }, { atLeast: 0.95 });
}
