/** Ordinary uses that a memory budget or a defense against attacks can easily break. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { delay } from '../support/eventually.ts';
import { run } from '../support/processes/run.ts';
import type { Case } from './cases.ts';
import type { Load } from './clients.ts';
import { awaitEmptyPools } from './pools.ts';
import { LARGE_PUT, lists, MB, megabytes, puts, scaled, smallKeys, suspend, watchedDeletion } from './scenarios.ts';
import { FOUR_GIB, HALF_GIB, NO_LIMIT, ONE_GIB, type Setup, TWO_GIB, UNLIMITED } from './servers.ts';
import type { Scenario, Trial } from './trial.ts';

const TWO_GIB_ONE_WORKER: Setup = { ...TWO_GIB, workers: 1 };
const ONE_GIB_ONE_WORKER: Setup = { ...ONE_GIB, workers: 1 };
const BURST = puts({ calls: 32 });
const LIST_1GB = lists(megabytes(1_000));
const LISTS_20X100MB = lists(megabytes(100), { clients: 20 });
const IDLE_200 = putsBesideIdle({ idle: 200, rttMs: 50, calls: 8 });
const IDLE_2000 = putsBesideIdle({ idle: 2_000, rttMs: 50, calls: 8 });

/** Cases with one member, on a store that they share. */
export const SHARED_STORE_CASES: readonly Case[] = [
	{ name: 'list-1gb-unlimited', setup: UNLIMITED, scenario: LIST_1GB },
	{ name: 'lists-20x100mb-unlimited', setup: UNLIMITED, scenario: LISTS_20X100MB },
	{ name: 'idle-0', setup: UNLIMITED, scenario: puts({ link: { rttMs: 50 }, rounds: 5 }) },
	{ name: 'idle-200', setup: UNLIMITED, scenario: IDLE_200 },
	{ name: 'idle-2000', setup: UNLIMITED, scenario: IDLE_2000 },
	{ name: 'idle-4000', setup: UNLIMITED, scenario: putsBesideIdle({ idle: 4_000, rttMs: 80, calls: 8 }) },
	{ name: 'delete-550mb-watched', setup: UNLIMITED, scenario: watchedDeletion(megabytes(550, 'deleted-550')) },

	{ name: 'burst-32-in-4gib', setup: FOUR_GIB, scenario: BURST },
	{ name: 'burst-40-in-4gib', setup: FOUR_GIB, scenario: puts({ calls: 40 }) },

	{ name: 'list-700mb', setup: TWO_GIB, scenario: lists(megabytes(700)) },
	{ name: 'list-1gb', setup: TWO_GIB, scenario: LIST_1GB },
	{ name: 'lists-20x100mb', setup: TWO_GIB, scenario: LISTS_20X100MB },
	{ name: 'idle-200-in-2gib', setup: TWO_GIB_ONE_WORKER, scenario: IDLE_200 },
	{ name: 'idle-2000-in-2gib', setup: TWO_GIB_ONE_WORKER, scenario: IDLE_2000 },

	{ name: 'idle-900-in-1gib', setup: ONE_GIB_ONE_WORKER, scenario: putsBesideIdle({ idle: 900, rttMs: 40, calls: 10 }) },
	{ name: 'burst-32-in-1gib', setup: ONE_GIB, scenario: BURST },
	{ name: 'writers-100', setup: ONE_GIB, scenario: puts({ clients: scaled(100) }) },
	{ name: 'list-60mb-paused', setup: ONE_GIB, scenario: lists(megabytes(60), { link: { pauseAfterBytes: MB, pauseSeconds: 1 } }) },

	{ name: 'burst-32-in-512mib', setup: HALF_GIB, scenario: BURST },
	{ name: 'list-130mb', setup: HALF_GIB, scenario: lists(megabytes(130)) },
	{ name: 'list-300mb', setup: HALF_GIB, scenario: lists(megabytes(300)) },
	{ name: 'lists-20x50mb', setup: HALF_GIB, scenario: lists(megabytes(50), { clients: 20 }) },
	{ name: 'paging-50-fast', setup: HALF_GIB, scenario: lists(megabytes(10), { clients: 50, addresses: 3, pageKeys: 500 }) },
	{
		name: 'paging-50-slow',
		setup: HALF_GIB,
		scenario: lists(megabytes(10), { clients: 50, addresses: 50, pageKeys: 500, link: { rttMs: 50, bytesPerSecond: 2 * MB } }),
	},
	{ name: 'txn-25mb', setup: HALF_GIB, scenario: lists(megabytes(25), { operation: 'txn' }) },
	{ name: 'txn-25mb-with-put', setup: HALF_GIB, scenario: lists(megabytes(25), { operation: 'txn-with-put' }) },
	{ name: 'suspended-downloads', setup: HALF_GIB, scenario: listBesideSuspended },
	{ name: 'suspended-uploads', setup: HALF_GIB, scenario: putBesideSuspended },
	{ name: 'canceled-lists', setup: HALF_GIB, scenario: cancelLists, etcd: 'never' },
	{ name: 'delete-250mb-watched', setup: HALF_GIB, scenario: watchedDeletion(megabytes(250, 'deleted-250')) },

	{ name: 'limit-lowered', setup: TWO_GIB_ONE_WORKER, scenario: listAfterResize({ mebibytes: 400, size: 300, clients: 3 }), etcd: 'never' },
	{ name: 'limit-raised', setup: HALF_GIB, scenario: listAfterResize({ mebibytes: 4_096, size: 150, clients: 1 }), etcd: 'never' },
];

/** Cases about applying large entries. They have no transfer that a single etcd member could be compared with. */
export const LARGE_ENTRY_CASES: readonly Case[] = [
	{ name: 'delete-500k-keys', setup: HALF_GIB, scenario: deleteSmallKeys, etcd: 'if-blocked' },
	{ name: 'revoke-1m-keys', setup: HALF_GIB, scenario: revokeAndRestart, etcd: 'if-blocked' },
	{ name: 'cluster-mixed-limits', setup: { mebibytes: [2_048, 512, 512], workers: 1 }, scenario: useEachMember, etcd: 'never' },
	{
		name: 'cluster-delete-550mb-watched',
		setup: { mebibytes: [NO_LIMIT, NO_LIMIT, NO_LIMIT], workers: 1 },
		scenario: watchedDeletion({ prefix: 'deleted', keys: scaled(550), valueBytes: MB }),
		etcd: 'never',
	},
];

/** Cases that take long, but use little CPU time. */
export const WAITING_CASES: readonly Case[] = [
	{ name: 'list-120mb-7mbit', setup: ONE_GIB, scenario: lists(megabytes(120), { link: { bytesPerSecond: 875_000 }, deadlineSeconds: 280 }) },
	{ name: 'list-60mb-rtt-150', setup: ONE_GIB, scenario: lists(megabytes(60), { link: { rttMs: 150 }, deadlineSeconds: 20 }) },
	{ name: 'list-60mb-rtt-300', setup: ONE_GIB, scenario: lists(megabytes(60), { link: { rttMs: 300 }, deadlineSeconds: 20 }) },
	{ name: 'json-neighbor-300kb', setup: UNLIMITED, scenario: listBesideSlowNeighbor(300_000) },
	{ name: 'json-neighbor-1mb', setup: UNLIMITED, scenario: listBesideSlowNeighbor(MB) },
	{ name: 'short-keepalive', setup: UNLIMITED, scenario: probeBesideShortKeepalives },
].map((each) => ({ ...each, etcd: 'concurrently', secondsMax: 300 }));

function putsBesideIdle({ idle, rttMs, calls }: Readonly<Record<'idle' | 'rttMs' | 'calls', number>>): Scenario {
	return async (trial) => {
		const crowd = await trial.connect({ operation: 'ping', clients: scaled(idle) });
		await trial.transfer({ ...LARGE_PUT, link: { rttMs }, rounds: 5 });
		const burst = await trial.connect({ ...LARGE_PUT, link: { rttMs }, calls, deadlineSeconds: 5 });
		await trial.measure(burst, `${calls} puts`);
		await trial.check(crowd, 'idle clients');
		await crowd.close();
		await trial.measure(burst, `${calls} puts after the idle clients left`);
	};
}

async function listBesideSuspended(trial: Trial): Promise<void> {
	await trial.fill(megabytes(90));
	await suspend(trial, { operation: 'list', data: megabytes(14), clients: 3, addresses: 3 });
	await trial.transfer({ operation: 'list', data: megabytes(90) });
}

async function putBesideSuspended(trial: Trial): Promise<void> {
	await suspend(trial, { ...LARGE_PUT, clients: 3, calls: 8 });
	await trial.transfer({ ...LARGE_PUT, calls: 8 });
}

async function cancelLists(trial: Trial): Promise<void> {
	const data = megabytes(115);
	await trial.fill(data);
	const hasty: Load = { operation: 'list', data, calls: 20, deadlineSeconds: 0.05 };
	// These calls are meant to miss their deadlines, so their results are not checked.
	await (await trial.connect({ ...hasty, rounds: 24 })).run();
	await (await trial.connect({ ...hasty, protocol: 'json' })).run();
	await trial.transfer({ operation: 'list', data });
	await awaitEmptyPools(trial.servers);
}

function listAfterResize({ mebibytes, size, clients }: Readonly<Record<'mebibytes' | 'size' | 'clients', number>>): Scenario {
	return async (trial) => {
		await trial.fill(megabytes(size));
		// The garbage of earlier cases might not fit into a lower limit.
		await trial.restart();
		trial.servers.resize(mebibytes);
		await trial.transfer({ operation: 'list', data: megabytes(size), clients });
	};
}

async function deleteSmallKeys(trial: Trial): Promise<void> {
	const data = smallKeys(500_000, 'small');
	await trial.fill(data);
	await trial.transfer({ operation: 'delete', data });
}

async function revokeAndRestart(trial: Trial): Promise<void> {
	const data = smallKeys(1_000_000, 'leased');
	await trial.fill(data, { leaseId: 1, leaseSeconds: 3_600 });
	await trial.transfer({ operation: 'revoke', data, leaseId: 1 });
	await trial.restart();
	await trial.check(await trial.connect({ operation: 'await-empty', data }));
}

async function useEachMember(trial: Trial): Promise<void> {
	await trial.fill(megabytes(150));
	for (const { member } of trial.servers.all) {
		const endpoints = [member.clientUrl];
		const deleted = megabytes(30, member.name);
		await trial.fill(deleted);
		await trial.transfer({ operation: 'list', data: megabytes(150), endpoints }, `list on ${member.name}`);
		await trial.transfer({ operation: 'delete', data: deleted, prevKv: true, endpoints }, `delete on ${member.name}`);
	}
}

function listBesideSlowNeighbor(bytesPerSecond: number): Scenario {
	return async (trial) => {
		const data = megabytes(10);
		const load: Load = { operation: 'list', protocol: 'json', data };
		await trial.fill(data);
		const slow = await trial.connect({ ...load, link: { bytesPerSecond } });
		await Promise.all([trial.measure(slow, 'slow list'), delay(1_000).then(() => trial.transfer(load, 'second list'))]);
	};
}

function probeBesideShortKeepalives(trial: Trial): Promise<void> {
	const { member, metricsUrl } = trial.servers.first;
	return trial.beside({ operation: 'probe', endpoints: [`${member.clientUrl}/health`, `${metricsUrl}/livez`] }, async () => {
		const script = join(import.meta.dirname, 'short-keepalive.py');
		const { code, stderr } = await run('/usr/bin/python3', [script, new URL(member.clientUrl).host], { withinMs: 120_000 });
		assert.ok(code === 0, `a watcher failed: ${stderr.slice(-400)}`);
	});
}
