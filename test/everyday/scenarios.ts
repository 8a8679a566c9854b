/** The datasets and steps that cases are built from. SCALE, such as 0.05, shrinks the datasets and the crowds of clients for debugging. */
import assert from 'node:assert/strict';
import type { Clients, Dataset, Load } from './clients.ts';
import type { Scenario, Trial } from './trial.ts';

export const MB = 1_000_000;
const SCALE = Number(process.env['SCALE'] ?? 1);

export function scaled(count: number): number {
	return Math.ceil(count * SCALE);
}

/** Values of 10 kB. Cases that only read share the default prefix, so that it is loaded once. */
export function megabytes(count: number, prefix = 'shared'): Dataset {
	return { prefix, keys: scaled(count * 100), valueBytes: 10_000 };
}

export function smallKeys(count: number, prefix: string): Dataset {
	return { prefix, keys: scaled(count), valueBytes: 10 };
}

export function bytesOf({ keys, valueBytes }: Dataset): number {
	return keys * valueBytes;
}

/** Each call puts its own key. */
export const LARGE_PUT: Load = { operation: 'put', data: { prefix: 'put', keys: 0, valueBytes: MB } };
export const LIGHT_CLIENT: Load = { operation: 'put-and-list', data: smallKeys(1, 'light'), deadlineSeconds: 10 };

export function puts(options: Partial<Load>): Scenario {
	return (trial) => trial.transfer({ ...LARGE_PUT, ...options });
}

export function lists(data: Dataset, options: Partial<Load> = {}): Scenario {
	return async (trial) => {
		await trial.fill(data);
		await trial.transfer({ operation: 'list', data, ...options });
	};
}

/** A `prev_kv` watcher must receive the deletion of every key, which `remove` causes. */
export async function watchRemoval(trial: Trial, data: Dataset, remove: Load | null): Promise<void> {
	const watcher = await trial.connect({ operation: 'watch', data, prevKv: true, deadlineSeconds: 180 });
	await Promise.all([trial.measure(watcher), remove === null ? null : trial.transfer({ ...remove, data })]);
	// A member that applies the deletion later than the watcher's member must survive it too.
	for (const { member } of trial.servers.all) {
		await trial.check(await trial.connect({ operation: 'await-empty', data, endpoints: [member.clientUrl] }));
	}
}

export function watchedDeletion(data: Dataset): Scenario {
	return async (trial) => {
		await trial.fill(data);
		await watchRemoval(trial, data, { operation: 'delete' });
	};
}

/** Resolves when every client has stopped in mid-transfer. Its socket stays open, as after SIGSTOP, and its deadline outlasts the case. */
export async function suspend(trial: Trial, load: Load): Promise<Clients> {
	const clients = await trial.connect({ ...load, link: { pauseAfterBytes: 200_000, ...load.link, isSuspended: true }, deadlineSeconds: 3_600 });
	const { completed } = await trial.check(clients, `suspended ${load.operation}`);
	assert.equal(completed, 0, 'transfers ended before their clients were suspended');
	return clients;
}
