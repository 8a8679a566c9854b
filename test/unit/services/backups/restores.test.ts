/** Tests which backups and archived revisions belong to the current history after restores. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Index } from '../../../../src/base/brand.ts';
import { hasPeerWithData } from '../../../../src/daemon/lost-data.ts';
import { chainName, nameOf } from '../../../../src/services/backups/archive-names.ts';
import { chainsOf, chainsWithRevision } from '../../../../src/services/backups/pitr/catalog.ts';
import { historyOf, isAbandoned, lineageOf, type Restore } from '../../../../src/services/backups/restores/lineage.ts';
import type { RestoreMarker } from '../../../../src/services/backups/restores/marker.ts';
import { readRestoresAndForced } from '../../../../src/services/backups/restores/records.ts';
import type { FindNewestJob } from '../../../../src/services/backups/run.ts';
import { assessLogArchive } from '../../../../src/services/backups/schedule/log-health.ts';
import { DirectoryTarget } from '../../../../src/services/backups/targets/directory.ts';
import { writeName } from '../../../../src/services/backups/work/backup-name.ts';
import { findNewest, getBackup, listBackups } from '../../../../src/services/backups/work/queries.ts';
import { expiredAfterRestores } from '../../../../src/services/backups/work/retention.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

/** The restore at time 25 falls between the second and third backups. */
const BACKUPS = [
	{ at: 10, revision: 100 },
	{ at: 20, revision: 200 },
	{ at: 30, revision: 160 },
];
const FIRST: Restore = { at: 25, revision: 150, stateAt: 15 };

const abandonedBy = (restores: readonly Restore[]): readonly number[] =>
	BACKUPS.filter((backup) => isAbandoned({ ...backup, restoredAt: historyOf({ name: '', at: backup.at }, restores) }, lineageOf(restores))).map(
		({ at }) => at,
	);

test('backups: restores: a backup between the restored state and the restore is abandoned, by time or by revision', () => {
	assert.deepEqual(abandonedBy([]), []);
	assert.deepEqual(abandonedBy([{ ...FIRST, revision: 200 }]), [20]);
	assert.deepEqual(abandonedBy([{ ...FIRST, stateAt: null }]), [20]);
});

test('backups: restores: a restore into an abandoned history makes it current again, and abandons the other', () => {
	assert.deepEqual(abandonedBy([FIRST, { at: 35, revision: 200, stateAt: 20 }]), [30]);
});

test('backups: restores: abandoned backups displace no current ones, and expire on their original schedule', () => {
	const backups = [10, 20, 21, 30].map((at) => ({ at, revision: 1, isAbandoned: at === 20 || at === 21 }));
	assert.deepEqual(expiredAfterRestores(backups, { keep: 2, keepDays: 0, intervalMs: 1 }, 30), [{ at: 20, revision: 1, isAbandoned: true }]);
});

const HOUR = 3_600_000;
const NOW = Math.floor(Date.now() / 1_000) * 1_000;

/** A backup target whose backups are empty files. Times are hours from now. */
class Target {
	readonly #settings = {
		...{ target: makeTempDirectory('restores'), keyFile: '', s3Endpoint: '', s3Region: '', s3CredentialsFile: '' },
		...{ s3Auth: 'access-key' as const, s3UrlStyle: 'path' as const },
	};

	add(hour: number, revision: number, { clusterId = 'a1', suffix = '' } = {}): string {
		const name = writeName({ clusterId, at: NOW + hour * HOUR, revision, hash: 0 });
		mkdirSync(join(this.#settings.target, 'snapshots', clusterId), { recursive: true });
		writeFileSync(join(this.#settings.target, name + suffix), '');
		return name;
	}

	/** Does what a new leader does. */
	async lead(markers: readonly RestoreMarker[], more: Partial<FindNewestJob> = {}): Promise<string | undefined> {
		const evidence = { markers, forced: [], storeIds: ['first'], revision: 1_000, isSecondCheck: true, startsHistory: false };
		const state = { isMixed: false, v2Index: 3, freshId: 'fresh' };
		return (await findNewest({ task: 'newest', settings: this.#settings, clusterId: 'a1', ...evidence, ...state, ...more }))?.name;
	}

	/** Does what a leader does after --force-new-cluster. Returns the name of the newest backup. */
	leadForced(forced: RestoreMarker, markers: readonly RestoreMarker[] = []): Promise<string | undefined> {
		return this.lead(markers, { forced: [forced] });
	}

	async restoredRevisions(): Promise<readonly number[]> {
		return (await readRestoresAndForced(new DirectoryTarget(this.#settings.target))).map(({ revision }) => revision);
	}

	/** The revisions of the backups in their order, negative if abandoned. */
	async listed(): Promise<readonly number[]> {
		const { backups } = await listBackups({ task: 'list', where: { settings: this.#settings } });
		return backups.map(({ revision, isAbandoned }) => (isAbandoned === true ? -revision : revision));
	}

	latest() {
		return getBackup({ task: 'get', where: { settings: this.#settings }, name: 'latest', file: join(this.#settings.target, 'latest.db') });
	}
}

const marker = (hour: number, revision: number): RestoreMarker => ({ importedAt: NOW + hour * HOUR, revision, stateAt: null });

test('backups: latest: the highest revision is chosen, with a warning that names a backup with a later date', async () => {
	const target = new Target();
	const [ahead, newest] = [target.add(8, 3), target.add(0, 4)];
	const { name, warnings } = await target.latest();
	assert.deepEqual([name, warnings?.length, warnings?.[0]?.includes(ahead)], [newest, 1, true]);
});

test('backups: latest: a date in the future is reported', async () => {
	const target = new Target();
	target.add(8, 3);
	assert.match((await target.latest()).warnings?.join() ?? '', /is dated in the future/);
});

test('backups: latest: an older backup is not chosen because the newest one is encrypted', async () => {
	const target = new Target();
	target.add(-2, 3);
	target.add(-1, 4, { suffix: '.age' });
	await assert.rejects(target.latest(), /is encrypted: set --backup-key-file/);
});

test('backups: restores: histories are separated by the listing at each restore, whatever the dates', async () => {
	const target = new Target();
	target.add(8, 10);
	const source = target.add(-3, 20);
	const undone = target.add(9, 30);
	await target.lead([{ ...marker(-2, 20), stateAt: NOW - 3 * HOUR, source }]);
	target.add(-9, 25);
	assert.deepEqual([await target.listed(), (await target.latest()).revision], [[10, 20, -30, 25], 25]);
	await target.lead([{ ...marker(-1, 30), stateAt: NOW + 9 * HOUR, source: undone }]);
	assert.deepEqual([await target.listed(), (await target.latest()).revision], [[10, 20, 30, -25], 30]);
});

test('backups: restores: a restore abandons no backup of another cluster', async () => {
	const target = new Target();
	target.add(-3, 20);
	target.add(-2, 50, { clusterId: 'b2' });
	await target.lead([marker(-1, 10)]);
	assert.deepEqual(await target.listed(), [-20, 50]);
});

test('backups: restores: a second restore to the same state is recorded, even if a backup is dated in the future', async () => {
	const target = new Target();
	target.add(8, 9);
	await target.lead([marker(-1, 7)]);
	await target.lead([{ ...marker(0, 7), importedAt: Date.now() + 1_000 }]);
	assert.deepEqual(await target.restoredRevisions(), [7, 7]);
});

test('backups: restores: a failover records no second restore, even if the clock of the new leader was ahead at its import', async () => {
	const target = new Target();
	await target.lead([marker(-1, 7), marker(8, 7)]);
	await target.lead([marker(8, 7)]);
	assert.deepEqual(await target.restoredRevisions(), [7]);
});

test('backups: restores: a member that did not report its import before the restore was recorded records no second restore', async () => {
	const target = new Target();
	await target.lead([marker(-2, 7)]);
	await target.lead([marker(-1, 7)]);
	// This member was imported into the running cluster.
	target.add(0.01, 8);
	await target.lead([marker(0.005, 7)]);
	assert.deepEqual(await target.restoredRevisions(), [7]);
});

const PAUSED = { kind: 'history' };

/** A target whose cluster has made a backup of revision 8. */
async function backedUp(): Promise<Target> {
	const target = new Target();
	await target.lead([]);
	target.add(-1, 8);
	return target;
}

test('backups: history: a rollback pauses backups, also after the revision has overtaken them', async () => {
	const target = await backedUp();
	await assert.rejects(target.lead([], { revision: 7 }), PAUSED);
	await assert.rejects(target.lead([], { revision: 9, storeIds: ['first', 'fresh'], freshId: 'later' }), PAUSED);
	assert.deepEqual(await target.listed(), [8]);
});

test('backups: history: the start of an old copy does not pause the backups of the original', async () => {
	const target = await backedUp();
	await assert.rejects(target.lead([], { revision: 7 }), PAUSED);
	assert.ok(await target.lead([], { revision: 8, freshId: 'of the original' }));
});

test('backups: history: a rollback of only v2 keys pauses backups', async () => {
	const target = await backedUp();
	await target.lead([], { v2Index: 5 });
	await assert.rejects(target.lead([], { v2Index: 4 }), PAUSED);
});

test('backups: history: another member can be upgraded after the first one has returned to 0.9.0', async () => {
	const target = new Target();
	const name = target.add(-1, 8);
	await target.lead([], { storeIds: ['first'], isMixed: true });
	assert.equal(await target.lead([], { storeIds: ['second'], isMixed: true }), name);
});

test('backups: history: a backup that was completed during the first check pauses nothing', async () => {
	const target = await backedUp();
	await assert.rejects(target.lead([], { revision: 7, isSecondCheck: false }), PAUSED);
	assert.ok(await target.lead([], { revision: 8 }));
});

test('backups: history: another store with the same cluster ID is paused at any revision, even if it was forced', async () => {
	const target = await backedUp();
	for (const more of [{ revision: 1 }, { revision: 9 }, { revision: 2, forced: [marker(0, 2)] }]) {
		await assert.rejects(target.lead([], { storeIds: ['other'], ...more }), PAUSED);
	}
	assert.deepEqual(await target.restoredRevisions(), []);
});

test('backups: history: the backups of an older version are continued by their store, after an empty one was paused', async () => {
	const target = new Target();
	const name = target.add(-1, 8);
	await assert.rejects(target.lead([], { storeIds: ['empty'], revision: 1 }), PAUSED);
	assert.equal(await target.lead([]), name);
});

test('backups: history: a cluster continues its backups while its members are replaced', async () => {
	const target = await backedUp();
	assert.ok(await target.lead([], { storeIds: ['first', 'second'] }));
	assert.ok(await target.lead([], { storeIds: ['second'] }));
});

test('backups: history: a new history abandons the earlier backups, and pauses the earlier store', async () => {
	const target = await backedUp();
	await target.lead([], { storeIds: ['other'], revision: 9, startsHistory: true });
	await target.lead([], { storeIds: ['other'], revision: 9 });
	assert.deepEqual(await target.listed(), [-8]);
	await assert.rejects(target.lead([]), PAUSED);
});

test('backups: history: forcing a member that lagged behind the backups needs no confirmation', async () => {
	const target = await backedUp();
	await target.lead([], { revision: 7, forced: [marker(0, 7)] });
	assert.deepEqual(await target.listed(), [-8]);
});

test('backups: history: a second import of the same revision needs no confirmation, even if its clock is behind', async () => {
	const target = new Target();
	await target.lead([marker(-2, 7)]);
	target.add(0.01, 8);
	await target.lead([marker(-3, 7)], { storeIds: ['second'], revision: 7 });
	assert.deepEqual(await target.listed(), [-8]);
});

test('backups: history: an empty founder is late if a peer of its cluster has run', () => {
	const peer = (name: string, more = {}) => ({ clusterId: 'a1', members: [{ id: '1', name, peerUrls: [] }], ...more });
	const cases = [[], [peer('m1')], [peer('', { restoredState: 'a snapshot' })], [peer('')], [peer('m1', { clusterId: 'b2' })]];
	assert.deepEqual(
		cases.map((reports) => hasPeerWithData('a1', reports)),
		[false, true, false, false, false],
	);
});

test('backups: restores: a forced cluster is recorded once, although the import of its members is already recorded', async () => {
	const target = new Target();
	await target.lead([marker(-2, 7)]);
	await target.leadForced(marker(-1, 9), [marker(-2, 7)]);
	await target.leadForced(marker(-1, 9), [marker(-2, 7)]);
	assert.deepEqual(await target.restoredRevisions(), [7, 9]);
});

test('backups: restores: forcing a nearly empty store abandons no backup, and makes none due', async () => {
	const target = new Target();
	const good = target.add(-2, 9);
	assert.equal(await target.leadForced(marker(-1, 2)), good);
	target.add(0, 2);
	assert.deepEqual([await target.listed(), (await target.latest()).name], [[2, 9], good]);
});

test('backups: latest: a restore to a new cluster ID may be a rehearsal, so its backup is named but not chosen', async () => {
	const target = new Target();
	target.add(-9, 50, { clusterId: 'b2' });
	await target.lead([marker(-3, 10)]);
	const restored = target.add(-2, 10);
	await assert.rejects(target.latest(), { message: new RegExp(`backups of 2 clusters .* newest backup is ${restored}. To use latest again`) });
});

test('backups: restores: a chain belongs to the restored cluster if it is new or has grown, whatever its timestamps', () => {
	const restore: Restore = { ...FIRST, earlier: new Map([['listed', 40]]) };
	const history = (name: string, at: number, last: number): number => historyOf({ name, at, last }, [restore]);
	assert.deepEqual([history('listed', 99, 40), history('listed', 1, 41), history('new', 1, 1)], [0, 25, 25]);
});

test('backups: restores: a revision is searched only in the current history', () => {
	const base = (time: number, revision: number): string => nameOf({ kind: 'base', chain: chainName(time, 1), index: 1 as Index, revision, time });
	const chains = chainsOf([base(5, 1), base(26, 153)]);
	const beginnings = (revision: number): readonly unknown[] =>
		chainsWithRevision(revision, chains, null, [FIRST]).map(({ bases }) => bases[0]?.revision);
	assert.deepEqual([beginnings(150), beginnings(153)], [[1, 153], [153]]);
	assert.throws(() => beginnings(151), /the cluster was restored, and this revision is not in the archive of its current history/);
});

test('backups: status: the log archive is unhealthy if any member reports a failure, or nothing was archived for too long', () => {
	const problemOf = (fault: string, now: number): string => {
		const figures = new Map([
			['a', { covered: 1_000, fault: '' }],
			['b', { covered: 0, fault }],
		]);
		return assessLogArchive(figures, { intervalMs: 1_000, now }).problem;
	};
	assert.deepEqual(
		[problemOf('', 2_000), problemOf('full', 2_000), problemOf('', 61_000)],
		['', 'member b: full', 'nothing was archived for 60 s, or the clocks of the members differ'],
	);
});

test('backups: status: the log archive is unhealthy if its timestamps are in the future', () => {
	assert.match(assessLogArchive(new Map([['a', { covered: HOUR, fault: '' }]]), { intervalMs: 1_000, now: 1 }).problem, /in the future/);
});
