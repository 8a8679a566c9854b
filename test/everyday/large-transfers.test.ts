/** Members serve transfers and apply entries that are larger than their memory. See README.md. */
import assert from 'node:assert/strict';
import { type Case, describeCases } from './cases.ts';
import type { Dataset, Load, Result } from './clients.ts';
import { awaitEmptyPools } from './pools.ts';
import { LARGE_PUT, LIGHT_CLIENT, megabytes, scaled, smallKeys, suspend, watchedDeletion, watchRemoval } from './scenarios.ts';
import { HALF_GIB, MEBIBYTE, type Setup, UNLIMITED } from './servers.ts';
import type { Scenario, Trial } from './trial.ts';

const THREE_MEMBERS: Setup = { mebibytes: [512, 512, 512], workers: 1 };
const PEAK_DIFFERENCE_MIB_MAX = 64;
const LEASE_KEYS = 1_000_000;
/** By data directory and size, so that both protocols are compared with one paged list. */
const pagedLists = new Map<string, Result>();

const CASES: readonly Case[] = [
	{ name: 'list-1500mb-grpc', setup: HALF_GIB, scenario: listsEqualPages(megabytes(1_500), {}) },
	{ name: 'list-1500mb-json', setup: HALF_GIB, scenario: listsEqualPages(megabytes(1_500), { protocol: 'json' }) },
	{ name: 'lists-20x100mb-grpc', setup: HALF_GIB, scenario: listsEqualPages(megabytes(100), { clients: 20 }) },
	{ name: 'lists-20x100mb-json', setup: HALF_GIB, scenario: listsEqualPages(megabytes(100), { clients: 20, protocol: 'json' }) },
	{ name: 'memory-peaks', setup: UNLIMITED, scenario: comparePeaks },
	{ name: 'writers-1000', setup: HALF_GIB, scenario: putBesideSuspended },
	{ name: 'cluster-revoke-1m-keys', setup: THREE_MEMBERS, scenario: revokeLease, etcd: 'if-blocked' },
	{ name: 'cluster-expire-1m-keys', setup: THREE_MEMBERS, scenario: expireLease, etcd: 'if-blocked' },
	{ name: 'cluster-delete-1gb', setup: THREE_MEMBERS, scenario: watchedDeletion(megabytes(1_000, 'deleted')), etcd: 'if-blocked' },
];

describeCases(
	'large transfers',
	CASES.map((each) => ({ etcd: 'never', secondsMax: 300, ...each })),
);

function listsEqualPages(data: Dataset, options: Partial<Load>): Scenario {
	return async (trial) => {
		await trial.fill(data);
		const key = `${trial.servers.first.member.dataDir} ${data.keys}`;
		const paged = pagedLists.get(key) ?? (await trial.transfer({ operation: 'list', data, pageKeys: 2_000 }, 'paged list'));
		pagedLists.set(key, paged);
		await trial.beside(LIGHT_CLIENT, async () => {
			const { digests } = await trial.transfer({ operation: 'list', data, ...options });
			const different = digests.filter((digest) => digest !== paged.digests[0]);
			assert.ok(different.length === 0, `${different.length} lists differ from the paged list`);
		});
	};
}

async function comparePeaks(trial: Trial): Promise<void> {
	await trial.fill(megabytes(1_000));
	const peakMebibytes = async (size: number): Promise<number> => {
		// A new process has no garbage whose memory the list could reuse.
		await trial.restart();
		trial.peakBytes = trial.servers.first.group.anonymousBytes;
		await trial.transfer({ operation: 'list', data: megabytes(size) }, `list of ${size} MB`);
		return trial.peakBytes / MEBIBYTE;
	};
	const small = await peakMebibytes(100);
	const large = await peakMebibytes(1_000);
	trial.notes.push(`the peaks are ${small.toFixed(0)} and ${large.toFixed(0)} MiB`);
	assert.ok(Math.abs(large - small) < PEAK_DIFFERENCE_MIB_MAX, `the peaks differ by ${PEAK_DIFFERENCE_MIB_MAX} MiB or more`);
}

async function putBesideSuspended(trial: Trial): Promise<void> {
	await trial.fill(megabytes(100));
	const writers = await trial.connect({ ...LARGE_PUT, clients: scaled(1_000), deadlineSeconds: 180 });
	const downloads = await suspend(trial, { operation: 'list', data: megabytes(100), clients: 10 });
	const uploads = await suspend(trial, { ...LARGE_PUT, clients: 10, calls: 4 });
	await trial.measure(writers);
	// A suspended client may keep its memory while no other client waits. The writers stay connected, and must hold none.
	await Promise.all([downloads.close(), uploads.close()]);
	await awaitEmptyPools(trial.servers);
}

async function revokeLease(trial: Trial): Promise<void> {
	const data = smallKeys(LEASE_KEYS, 'revoked');
	await trial.fill(data, { leaseId: 1, leaseSeconds: 3_600 });
	await watchRemoval(trial, data, { operation: 'revoke', leaseId: 1 });
}

async function expireLease(trial: Trial): Promise<void> {
	const data = smallKeys(LEASE_KEYS, 'expired');
	// The lease is renewed only while its keys are loaded.
	await trial.fill(data, { leaseId: 2, leaseSeconds: 10 });
	await watchRemoval(trial, data, null);
}
