/**
 * Runs members on a disk that fails, fills up or is slow (support/storage/disk-faults.c). The first failed write or fsync must end the process with the
 * documented exit code, and no acknowledged write may be missing after a restart. A slow disk may only add latency. The full run covers every kind of
 * failure and keeps the disk slow for longer.
 */
// Tier: extended
// Needs: gcc, linux
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { test } from 'node:test';
import { EXIT_CODES } from '../../../src/base/exit-codes.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { delay } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { RegisterLoad } from '../../support/loads/register-load.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { DiskFaults, ERRNO, type Fault } from '../../support/storage/disk-faults.ts';

const SLOW_MS = 100;
const SLOW_FOR_MS = isFullForm ? 60_000 : 2_000;
/** Pause between two requests of each register reader and writer in the short run. */
const PAUSE_MS = 100;
const WRITERS = 8;

interface DiskFailure {
	readonly what: string;
	readonly fault: Omit<Fault, 'kind'>;
	readonly code: number;
	readonly valueBytes?: number;
	/** True if the case is also part of the short run. */
	readonly short?: boolean;
}

const { EIO, ENOSPC, EDQUOT } = ERRNO;
const { disk_failed, disk_full } = EXIT_CODES;
const FAILURES: readonly DiskFailure[] = [
	{ what: 'an fsync of a WAL record', fault: { calls: ['flush'], part: '/journal/', argument: EIO }, code: disk_failed, short: true },
	{ what: 'a write of a WAL record', fault: { calls: ['write'], part: '/journal/', argument: EIO }, code: disk_failed },
	{ what: 'no space for the WAL', fault: { calls: ['write'], part: '/journal/', argument: ENOSPC }, code: disk_full },
	{ what: 'no quota for the WAL', fault: { calls: ['flush'], part: '/journal/', argument: EDQUOT }, code: disk_full, short: true },
	{ what: 'a large record', fault: { calls: ['flush'], part: '/journal/', argument: EIO }, code: disk_failed, valueBytes: 100_000, short: true },
	{ what: 'no space for a large record', fault: { calls: ['write'], part: '/journal/', argument: ENOSPC }, code: disk_full, valueBytes: 100_000 },
	{ what: 'an fsync while a segment is prepared', fault: { calls: ['flush'], part: '.tmp', argument: EIO }, code: disk_failed },
	{ what: 'the rename of a new segment', fault: { calls: ['rename'], part: '/journal/', argument: EIO }, code: disk_failed },
	{ what: 'a commit of the store', fault: { calls: ['write'], part: '/store/1/data.mdb', argument: EIO }, code: disk_failed, short: true },
	{ what: 'no space for a commit of the store', fault: { calls: ['write'], part: '/store/1/data.mdb', argument: ENOSPC }, code: disk_full },
	{
		what: "a checkpoint's fsync of the store",
		fault: { calls: ['flush'], part: '/store/1/data.mdb', argument: EIO },
		code: disk_failed,
		short: true,
	},
	{ what: 'the write-back of the store', fault: { calls: ['writeBack'], argument: EIO }, code: disk_failed, short: true },
	{ what: "a checkpoint's side file", fault: { calls: ['write'], part: '/store/1/checkpoint', argument: EIO }, code: disk_failed },
	{ what: 'no space for the side file', fault: { calls: ['write'], part: '/store/1/checkpoint', argument: ENOSPC }, code: disk_full },
	{ what: "the fsync of a checkpoint's side file", fault: { calls: ['flush'], part: '/store/1/checkpoint', argument: EIO }, code: disk_failed },
	{ what: "the rename of a checkpoint's side file", fault: { calls: ['rename'], part: '/store/1/checkpoint', argument: EIO }, code: disk_failed },
	{ what: 'a segment migration', fault: { calls: ['write'], part: '/log/data.mdb', argument: EIO }, code: disk_failed },
	{ what: 'the fsync of a segment migration', fault: { calls: ['flush'], part: '/log/data.mdb', argument: EIO }, code: disk_failed },
];

/** Writes until the fault ends the member, then restarts it on a healthy disk and checks that every acknowledged put is present. */
async function injectFailure(member: Member, faults: DiskFaults, { what, fault, code, valueBytes = 20_000 }: DiskFailure): Promise<void> {
	// Large values, so that segments fill up and are migrated quickly.
	const workload = new PutWorkload({
		endpoints: [member.clientUrl],
		writers: WRITERS,
		valueBytes,
		prefix: what.replaceAll(' ', '-'),
		deadlineMs: 1_000,
	});
	workload.start();
	await workload.progress(isFullForm ? 100 : WRITERS);
	faults.begin({ ...fault, kind: 'refuse' });
	const ended = await member.ended;
	faults.end();
	await workload.stop();
	assert.deepEqual([ended.code, ended.signal], [code, null], `${what}: ${member.tail(5)}`);
	assert.ok(faults.hits > 0, what);
	await member.start();
	assert.deepEqual(await workload.missingAt(member.client), [], what);
}

test('storage: a failing disk: the first error ends the member with the documented exit code, and no acknowledged write is lost', async (t) => {
	const dataDir = path.join(makeTempDirectory('refusals'), 'm1');
	const faults = new DiskFaults(dataDir);
	const member = await startMember({ dataDir, env: faults.environment });
	for (const failure of FAILURES.filter(({ short }) => isFullForm || short === true)) {
		await injectFailure(member, faults, failure);
		t.diagnostic(`${failure.what}: exited with ${failure.code}`);
	}
	console.log(
		`figure: ${isFullForm ? FAILURES.length : 'some'} kinds of disk failure, each ended the member with its documented code; no acknowledged put was missing`,
	);
	member.client.close();
	await member.stop();
	faults.close();
});

test('storage: a sandbox that forbids sync_file_range: the member tries it once, logs that, and works without it', async () => {
	const dataDir = path.join(makeTempDirectory('sandbox'), 'm1');
	const faults = new DiskFaults(dataDir);
	faults.begin({ kind: 'refuse', calls: ['writeBack', 'writeBackProbe'], argument: ERRNO.EPERM });
	const member = await startMember({ dataDir, env: faults.environment });
	for (let i = 0; i < 30; i++) {
		await member.client.put(`key-${i}`, randomBytes(2 ** 19).toString('base64'));
	}
	await member.waitForLog('sync_file_range is refused');
	member.client.close();
	await member.stop();
	assert.deepEqual([(await member.ended).code, faults.hits], [0, 1]);
	faults.close();
});

test(`storage: a slow disk: an extra ${SLOW_MS} ms per fsync causes no election and no stale read`, async () => {
	// The cluster picks its own directory, so match the prefix that all cluster directories of the harness share.
	const faults = new DiskFaults(makeTempDirectory('cluster').replace(/[^-]*$/, ''));
	await withCluster(3, { env: faults.environment }, async (cluster) => {
		const leader = await cluster.leader();
		const { raftTerm } = await leader.client.status();
		const load = new RegisterLoad(cluster.members, PAUSE_MS);
		const workload = new PutWorkload({ endpoints: cluster.members.map(({ clientUrl }) => clientUrl), writers: WRITERS });
		await load.start();
		faults.begin({ kind: 'delay', calls: ['flush'], argument: SLOW_MS });
		workload.start();
		await delay(SLOW_FOR_MS);
		await workload.progress(20);
		const hits = faults.hits;
		const terms = await Promise.all(cluster.members.map(async ({ client }) => (await client.status()).raftTerm));
		faults.end();
		await load.stop();
		await workload.stop();
		await load.readEverywhere();
		console.log(`figure: ${hits} fsyncs delayed by ${SLOW_MS} ms, ${workload.acknowledged} puts, terms ${raftTerm} -> ${terms.join(' ')}`);
		assert.deepEqual(terms, [raftTerm, raftTerm, raftTerm]);
		for (const register of load.registers) {
			assert.deepEqual([register.stale, register.invented], [[], []], register.key);
		}
		for (const member of cluster.members) {
			assert.deepEqual(await workload.missingAt(member.client), []);
		}
	});
	faults.close();
});
