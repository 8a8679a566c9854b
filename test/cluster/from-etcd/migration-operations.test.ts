/** Backups, restores and membership changes of a quorate cluster during and after a migration. */
// Tier: extended
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { readMigration } from '../../../src/state/migration/record.ts';
import { openDaemonStore } from '../../../src/storage/store/daemon-store.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { eventually } from '../../support/eventually.ts';
import { type MigrationPair, startPair, withPair } from '../../support/from-etcd/migration-pair.ts';
import { untilLogCompacted } from '../../support/members/log-start.ts';
import { clusterSpec, formatInitialCluster, Member, makeAddresses, quorateCommand } from '../../support/members/member.ts';
import { run } from '../../support/processes/run.ts';

const SMALL = { count: 1, isSecure: false, etcdFlags: { 'heartbeat-interval': '20', 'election-timeout': '100' } };

function quorate(...line: readonly string[]) {
	const { command, args } = quorateCommand(line, 'launcher');
	return run(command, args, { withinMs: 300_000 });
}

async function newAddresses(name: string) {
	return (await makeAddresses([name], makeTempDirectory('migration')))[0];
}

async function follow(pair: MigrationPair): Promise<void> {
	await pair.start();
	await pair.awaitStatus('no blockers', ({ blockers }) => blockers.length === 0);
}

test('migration: a copy of the cluster from before the cutover fails, and leaves etcd fenced', () =>
	withPair(SMALL, async (pair) => {
		const [original] = pair.quorate;
		await follow(pair);
		const addresses = await newAddresses(original.name);
		await original.stop();
		cpSync(original.dataDir, addresses.dataDir, { recursive: true, filter: (path) => !path.endsWith('.sock') });
		await original.start();
		await pair.must('cutover');
		await original.stop();
		pair.quorate = [new Member(clusterSpec(addresses, { flags: { 'force-new-cluster': 'true' } }, formatInitialCluster([addresses])), addresses)];
		await pair.quorate[0].start();
		await pair.awaitStatus('the failure', ({ phase }) => phase === 'failed');
		assert.match((await pair.migrate('cutover')).stderr, /another copy of this cluster has fenced etcd/);
		await assert.rejects(pair.caller(pair.etcd[0]).put('/late', ''), /corrupt cluster/);
	}));

test('migration: a member that joins by a snapshot can replace the first member, and run the cutover', () =>
	withPair({ ...SMALL, flags: { 'snapshot-count': '10', 'snapshot-catchup-entries': '5' } }, async (pair) => {
		const [first] = pair.quorate;
		await follow(pair);
		await untilLogCompacted(first, 10, () => Promise.all([...'abcdefgh'].map((key) => pair.caller(first).put(key, 'x'.repeat(2 ** 16)))));
		const addresses = await newAddresses('q2');
		await mustEtcdctl([first.clientUrl], ['member', 'add', 'q2', `--peer-urls=${addresses.peerUrl}`]);
		const flags = { 'initial-cluster-state': 'existing' };
		const second = new Member(clusterSpec(addresses, { flags }, formatInitialCluster([first, addresses])), addresses);
		pair.quorate = [second, first];
		await second.start();
		const caller = pair.caller(second);
		const revision = await eventually(() => caller.put('/forwarded', ''), { what: 'the new member to forward a write' });
		const { header } = await pair.caller(first).call('Maintenance/Status');
		await eventually(() => mustEtcdctl([second.clientUrl], ['member', 'remove', BigInt(header.member_id).toString(16)]), { what: 'the removal' });
		await first.kill();
		await pair.awaitStatus('no blockers', ({ blockers }) => blockers.length === 0);
		await pair.must('cutover');
		assert.equal(await caller.put('/executed', ''), revision + 1);
	}));

describe('migration with backups', () => {
	const target = makeTempDirectory('backups');
	const state = {};
	const backupStatus = () => quorate('backup', 'status', `--endpoints=${state.pair.quorate[0].clientUrl}`);
	const awaitBackup = (revision: number) =>
		eventually(async () => new RegExp(`revision ${revision}\\b`).test((await backupStatus()).stdout), {
			what: `a backup of revision ${revision}`,
			everyMs: 1_000,
			withinMs: 300_000,
		});
	before(async () => {
		state.pair = await startPair({ ...SMALL, flags: { 'backup-target': target, 'backup-log-interval': '1s' } });
		await awaitBackup(1);
		await follow(state.pair);
		// The lease keeps the migration in the phase `switched`.
		await state.pair.caller(state.pair.quorate[0]).call('Lease/LeaseGrant', { TTL: 3_600 });
		state.revision = await state.pair.caller(state.pair.quorate[0]).put('/moved', '');
	});
	after(() => state.pair?.end());

	test('migration: backup status reports that backups are paused', async () => {
		assert.match((await eventually(async () => (await backupStatus()).stderr, { what: 'an error' })).trim(), /paused until the cutover/);
	});

	test('migration: the first backup of the data follows the cutover at once', async () => {
		await state.pair.must('cutover');
		assert.ok(await awaitBackup(state.revision));
	});

	test('migration: a point-in-time restore to before the cutover is refused', async () => {
		const restore = async () => {
			const { dataDir } = await newAddresses('restored');
			const { stderr } = await quorate('import', '--from', target, '--at-revision', String(state.revision), '--data-dir', dataDir);
			return /archive ends|does not reach|no base|has no/.test(stderr) ? null : { stderr };
		};
		assert.match((await eventually(restore, { what: 'the log to be archived', everyMs: 1_000 })).stderr, /before the cutover/);
	});

	test('migration: a point-in-time restore to after the cutover ends the migration, so that leases can expire', async () => {
		const revision = await state.pair.caller(state.pair.quorate[0]).put('/executed', '');
		const restore = async () => {
			const { dataDir } = await newAddresses('restored');
			const { code } = await quorate('import', '--from', target, '--at-revision', String(revision), '--data-dir', dataDir);
			return code === 0 ? dataDir : null;
		};
		const dataDir = await eventually(restore, { what: 'the log to be archived', everyMs: 1_000 });
		const store = openDaemonStore(dataDir, false, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
		const phase = store.engine.read(readMigration)?.phase;
		store.close();
		assert.deepEqual([(await state.pair.awaitStatus('a status', () => true)).phase, phase], ['switched', 'done']);
	});
});
