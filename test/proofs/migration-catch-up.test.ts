/** Migrations whose copy has much to catch up on: large revisions, a bumped revision, a slow download. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { ETCD_VERSION } from '../support/from-etcd/etcd-from-go.ts';
import { type MigrationPair, withPair } from '../support/from-etcd/migration-pair.ts';
import { fill, rangeOf } from './migration-sources/mass-changes.ts';
import { live, restore } from './migration-sources/past.ts';

const SMALL = { version: process.env['SOURCE_VERSION'] ?? ETCD_VERSION, count: 1, isSecure: false };
const MEBIBYTE = 'x'.repeat(2 ** 20);

function loadsOf({ quorate: [member] }: MigrationPair): number {
	return member.lines.filter((line) => line.includes("migration: loading etcd's snapshot")).length;
}

/** With equal hashes, the copy has every revision. */
async function assertCutsOverWithoutReload(pair: MigrationPair): Promise<void> {
	await eventually(() => pair.caller(pair.quorate[0]).put('/last', ''), { what: 'a write through quorate', withinMs: 60_000 });
	await pair.must('cutover');
	assert.equal(loadsOf(pair), 1);
}

test('migration: catch-up: the watch delivers the revocation of a lease with 100,000 keys', () =>
	withPair(SMALL, async (pair) => {
		const etcd = pair.caller(pair.etcd[0]);
		const { ID } = await etcd.call('Lease/LeaseGrant', { TTL: 3_600 });
		await fill(etcd, '/leased/', 100_000, ID);
		await pair.start();
		await etcd.call('Lease/LeaseRevoke', { ID }, 60_000);
		await assertCutsOverWithoutReload(pair);
	}));

test('migration: catch-up: the watch delivers 300 MiB of missed transactions and deletions in one response', () =>
	withPair(SMALL, async (pair) => {
		const etcd = pair.caller(pair.etcd[0]);
		await pair.start();
		await pair.quorate[0].stop();
		await fill(etcd, '/small/', 50_000);
		await etcd.call('KV/DeleteRange', rangeOf('/small/'));
		for (let i = 0; i < 300; i++) {
			await etcd.put('/large', MEBIBYTE);
		}
		await pair.quorate[0].start();
		await assertCutsOverWithoutReload(pair);
	}));

test('migration: catch-up: a source without a write since its bump compares equal', () =>
	withPair({ ...SMALL, isSecure: true }, async (pair) => {
		await live(pair);
		await restore(pair, ETCD_VERSION, 1_000_000_000);
		await pair.start();
		await pair.must('cutover');
	}));

test('migration: catch-up: start shows the progress of a slow download after an interruption, and succeeds', () =>
	withPair({ ...SMALL, hasRelays: true }, async (pair) => {
		const etcd = pair.caller(pair.etcd[0]);
		for (let i = 0; i < 160; i++) {
			await etcd.put(`/large/${i}`, MEBIBYTE);
		}
		// The flow control of HTTP/2 then allows at most 4 MiB per second. The command gives up on a problem after 30 s.
		pair.relays[0].delayMilliseconds = 1_000;
		const started = pair.migrate('start', ...pair.sourceFlags);
		const [member] = pair.quorate;
		await member.waitForLog("migration: downloading etcd's snapshot");
		await pair.etcd[0].kill();
		await pair.etcd[0].start();
		await Promise.race([started, eventually(() => loadsOf(pair) > 0, { what: 'the end of the download', withinMs: 300_000 })]);
		pair.relays[0].delayMilliseconds = 0;
		const { code, stderr } = await started;
		assert.equal(code, 0, stderr);
		assert.match(stderr, /Downloading etcd's snapshot: [\d.]+ of [\d.]+ MiB/);
	}));
