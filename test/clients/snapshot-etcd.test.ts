/** Restores quorate's snapshots in Debian's etcd, and imports etcd's into quorate. All state that clients can read must be equal on both sides. */
// Tier: extended
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { readImportArguments } from '../../src/daemon/restore/arguments.ts';
import { runImport as importHere } from '../../src/daemon/restore/import.ts';
import { makeTempDirectory, removeTempDirectory } from '../support/cleanup.ts';
import { mustEtcdctl } from '../support/clients/etcdctl.ts';
import { LeaseClient } from '../support/clients/lease-client.ts';
import { contentOf, importSnapshot, restoreSnapshot, runImport, saveSnapshot, snapshotStatus } from '../support/from-etcd/etcd-snapshot.ts';
import { isFullForm } from '../support/full-form.ts';
import { PutWorkload } from '../support/loads/put-workload.ts';
import { type Member, startEtcd, startMember } from '../support/members/member.ts';

const SNAPSHOT_UNUSABLE = 15;
const BAD_FLAG = 2;
const DIRECTORY_UNUSABLE = 6;
const directory = makeTempDirectory('snapshot-etcd');
const started: Member[] = [];
/** A snapshot of the quorate member that all tests share, taken after it was filled. */
const filled = join(directory, 'filled.db');
let quorate: Member;

before(async () => {
	quorate = await startMember();
	await fill(quorate, 'first');
	await saveSnapshot(quorate, filled);
});

// Stop each test's members, so that they do not slow down the next test.
afterEach(async () => {
	for (const member of started.splice(0)) {
		member.client.close();
		await member.kill();
		removeTempDirectory(member.dataDir);
	}
});
after(async () => {
	quorate.client.close();
	await quorate.kill();
	removeTempDirectory(quorate.dataDir);
	removeTempDirectory(directory);
});

async function running(member: Promise<Member>): Promise<Member> {
	const one = await member;
	started.push(one);
	return one;
}

/**
 * Writes some of everything: versions, deletions, several changes in one revision, leases with and without keys, long keys, large values and a
 * compaction.
 */
async function fill(member: Member, round: string): Promise<void> {
	const { client } = member;
	const lessor = new LeaseClient(member.clientUrl);
	const { id: used } = await lessor.grant(0n, 5_000);
	const { id: unused } = await lessor.grant(0n, 7_000);
	assert.notEqual(used, unused);
	for (let i = 0; i < 60; i++) {
		await client.put(`${round}/${i % 17}`, `${round} value ${i}`);
	}
	await client.delete(`${round}/3`);
	const put = (key: string, value: string) => ({ request_put: { key: Buffer.from(key), value: Buffer.from(value) } });
	await client.txn({ compare: [], success: ['p', 'q', 'r'].map((key) => put(`${round}/txn/${key}`, round)), failure: [] } as never);
	await client.put(`${round}/${'long'.repeat(1_200)}`, 'a key that exceeds the key size limit of LMDB');
	await client.put(`${round}/large`, 'x'.repeat(300_000));
	await lessor.put(`${round}/leased`, used);
	// Attach an existing key to the lease.
	await lessor.put(`${round}/0`, used);
	lessor.close();
	await client.delete(`${round}/txn/`, { rangeEnd: `${round}/txn0` });
	const { revision } = await client.status();
	await client.compact(revision - 12);
	await client.put(`${round}/after`, 'the compaction');
	await client.delete(`${round}/5`);
}

async function assertEqualContent(one: Member, other: Member): Promise<void> {
	const { revision } = await one.client.status();
	// A short run checks the newest revision, the one before it, and the oldest that survived the compaction.
	const revisions = (isFullForm ? [0, 1, 2, 3, 7, 11, 12, 13] : [0, 1, 13]).map((ago) => revision - ago);
	assert.deepEqual(await contentOf(other, revisions), await contentOf(one, revisions));
}

test("snapshot: a round trip through Debian's etcd preserves every key, revision and lease, and each side accepts new writes", async () => {
	const { revision } = await quorate.client.status();
	assert.equal((await snapshotStatus(filled)).revision, revision);

	const restored = join(directory, 'restored');
	await restoreSnapshot(filled, restored);
	const etcd = await running(startEtcd({ dataDir: restored }));
	await assertEqualContent(quorate, etcd);
	await fill(etcd, 'second');

	const back = join(directory, 'back.db');
	await saveSnapshot(etcd, back);
	const imported = join(directory, 'imported');
	const output = await importSnapshot(back, imported);
	const status = await snapshotStatus(back);
	assert.match(output, new RegExp(`hash ${status.hash}, revision ${status.revision}, total keys ${status.totalKeys}\n`));
	const twice = await runImport([back, '--data-dir', imported, '--name', 'm1']);
	assert.equal(twice.code, DIRECTORY_UNUSABLE, twice.stderr);
	assert.match(twice.stderr, /must be empty, but belongs to the member "m1"/);
	const again = await running(startMember({ dataDir: imported }));
	await assertEqualContent(etcd, again);
	await fill(again, 'third');
	await again.stop();
	await again.start();
	assert.equal(await again.client.get('third/after'), 'the compaction');
	assert.equal(await again.client.get('first/after'), 'the compaction');
});

test('snapshot: is consistent at one revision during concurrent writes', async () => {
	const load = new PutWorkload({ endpoints: [quorate.clientUrl], writers: 8, valueBytes: 2_000, isPaced: !isFullForm });
	load.start();
	await load.progress(isFullForm ? 500 : 100);
	const before = (await quorate.client.status()).revision;
	const files = (isFullForm ? ['a', 'b'] : ['a']).map((name) => join(directory, `busy-${name}.db`));
	await Promise.all(files.map((file) => saveSnapshot(quorate, file)));
	const later = (await quorate.client.status()).revision;
	await load.stop();
	for (const [i, file] of files.entries()) {
		const { revision } = await snapshotStatus(file);
		assert.ok(revision >= before && revision <= later, `the snapshot has revision ${revision}, but was requested between ${before} and ${later}`);
		const dataDir = join(directory, `busy-${i}`);
		await importHere([file, '--data-dir', dataDir, '--name', 'm1', '--bump-revision=0']);
		const member = await running(startMember({ dataDir }));
		const [theirs, ours] = [await quorate.client.hashKv(revision), await member.client.hashKv(revision)];
		assert.deepEqual(ours, theirs);
		await member.kill();
	}
});

test('import: a file that is corrupt, truncated or without a hash is rejected, and no directory is created', async () => {
	const bytes = readFileSync(filled);
	const cases: Record<string, [Buffer, string[], RegExp]> = {
		flipped: [flip(bytes, 9_000), [], /SHA-256 mismatch, expected [0-9a-f]{64}, got [0-9a-f]{64}/],
		'flipped, without the hash check': [flip(bytes, 3 * 4_096 + 30), ['--skip-hash-check'], /: page \d+: /],
		cut: [bytes.subarray(0, 5 * 4_096), [], /the SHA-256 that etcdctl snapshot save appends is missing/],
		'cut, without the hash check': [bytes.subarray(0, 5 * 4_096), ['--skip-hash-check'], /: page 5: the file is truncated: it has 20480 bytes/],
		text: [Buffer.from('no database\n'), ['--skip-hash-check'], /pages 0 and 1: no valid bbolt meta page/],
	};
	const file = join(directory, 'bad.db');
	const never = join(directory, 'never');
	for (const [name, [content, flags, pattern]] of Object.entries(cases)) {
		writeFileSync(file, content);
		await assert.rejects(importHere([file, '--data-dir', never, ...flags]), { reason: 'snapshot_unusable', message: pattern }, name);
	}
	const { code, stderr } = await runImport([file, '--data-dir', never]);
	assert.equal(code, SNAPSHOT_UNUSABLE, stderr);
	assert.match(stderr, /the SHA-256 that etcdctl snapshot save appends is missing/);
	assert.ok(!existsSync(never));
});

test('import: users and roles are imported, unless --without-auth is set', async () => {
	const etcd = await running(startEtcd());
	for (const args of [
		['put', 'a', 'b'],
		['user', 'add', 'root:secret'],
		['auth', 'enable'],
	]) {
		await mustEtcdctl([etcd.clientUrl], args);
	}
	const file = join(directory, 'auth.db');
	await mustEtcdctl([etcd.clientUrl], ['snapshot', 'save', file, '--user', 'root:secret']);
	assert.match(await importSnapshot(file, join(directory, 'closed')), /1 users and 1 roles; authentication is on/);
	assert.doesNotMatch(await importSnapshot(file, join(directory, 'open'), ['--without-auth']), /authentication is/);
});

test('import: the command line is validated', async () => {
	for (const [args, pattern] of [
		[[], /requires one file, got 0/],
		[['a', 'b'], /requires one file, got 2/],
		[['a', '--listen-client-urls', 'http://127.0.0.1:1'], /--listen-client-urls is not a flag of import/],
	] as const) {
		const read = readImportArguments(args);
		assert.ok(read.kind === 'error' && read.exitCode === BAD_FLAG && pattern.test(read.line), JSON.stringify(read));
	}
	const { code, stderr } = await runImport([]);
	assert.deepEqual([code, /requires one file, got 0/.test(stderr)], [BAD_FLAG, true], stderr);
	const help = readImportArguments(['--help']);
	assert.ok(help.kind === 'help' && /Usage: quorate import FILE/.test(help.text));
});

function flip(bytes: Buffer, at: number): Buffer {
	const flipped = Buffer.from(bytes);
	flipped[at] = (flipped[at] ?? 0) ^ 0xff;
	return flipped;
}

test('snapshot: an import restores v2 keys with their events and TTLs; etcd restores the v3 data from the same file', async () => {
	const change = (member: Member, key: string, body: string, method = 'PUT') =>
		fetch(`${member.clientUrl}/v2/keys/${key}`, { method, body, headers: { 'Content-Type': 'application/x-www-form-urlencoded' } });
	await quorate.client.put('v3', 'too');
	for (const [key, body] of [
		['a/long', `value=${'x'.repeat(100_000)}`],
		['a/leased', 'value=1&ttl=100000'],
		['gone', 'value=1'],
	] as const) {
		assert.equal((await change(quorate, key, body)).status, 201);
	}
	const deleted = await change(quorate, 'gone', '', 'DELETE');
	const waitForIt = `gone?wait=true&waitIndex=${deleted.headers.get('x-etcd-index')}`;
	const file = join(directory, 'v2.db');
	await saveSnapshot(quorate, file);
	const dataDir = join(directory, 'v2');
	await importHere([file, '--data-dir', dataDir, '--name', 'm1', '--bump-revision=0']);
	const after = await running(startMember({ dataDir }));
	const readV2 = async (member: Member, path: string) =>
		(await (await fetch(`${member.clientUrl}/v2/keys/${path}`)).text()).replace(/"ttl":\d+/g, '');
	for (const path of ['?recursive=true&sorted=true', waitForIt]) {
		assert.equal(await readV2(after, path), await readV2(quorate, path));
	}
	assert.match(await readV2(after, waitForIt), /"action":"delete"/);
	assert.equal((await change(after, 'a/new', 'value=1')).status, 201);

	const restored = join(directory, 'v2-restored');
	await restoreSnapshot(file, restored);
	const etcd = await running(startEtcd({ dataDir: restored }));
	assert.equal(await etcd.client.get('v3'), 'too');
});
