/** Tests the leader's backup schedule (which member makes a backup, and when) with fake members and a fake clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Failed, Outcome, RestoreEvidence } from '../../../../src/services/backups/run.ts';
import { LeaderMonitor } from '../../../../src/services/backups/schedule/follower.ts';
import { BackupSchedule, chooseMaker, type Order } from '../../../../src/services/backups/schedule/leader.ts';
import type { MakerReport } from '../../../../src/services/backups/schedule/maker.ts';
import type { ListedBackup } from '../../../../src/services/backups/work/listing.ts';
import type { MadeBackup } from '../../../../src/services/backups/work/make.ts';

const SETTINGS = {
	...{ target: '/backups', intervalMs: 60_000, keep: 1, keepDays: 0, restoreTestMs: 3_600_000 },
	...{ logMs: 0, logKeepMs: 0 },
	...{ keyFile: '', s3Endpoint: '', s3Region: '', s3Auth: 'access-key' as const, s3CredentialsFile: '', s3UrlStyle: 'path' as const },
};
const IDLE: MakerReport = { attempt: 0, isMaking: false, outcome: null, good: null, restoredAt: 0 };
const FULL: Failed = { ok: false, kind: 'full', reason: 'it is full' };

class Fixture {
	now = 1_000_000_000_000;
	monotonic = 0;
	leads = true;
	revision: number | null = 5;
	/** The evidence of a restore that was passed to each lookup of the newest backup. */
	readonly evidence: RestoreEvidence[] = [];
	found: Outcome<ListedBackup | null> = { ok: true, value: null };
	readonly reports = new Map<string, MakerReport | null>([
		['a', IDLE],
		['b', IDLE],
		['c', IDLE],
	]);
	readonly orders: string[] = [];
	readonly lines: string[] = [];
	readonly schedule = new BackupSchedule(SETTINGS, {
		selfId: 'a',
		leads: () => this.leads,
		members: () => [...this.reports.keys()].map((id) => ({ id, learner: false })),
		request: async (id, order) => this.respond(id, order),
		findNewest: async (evidence) => {
			this.evidence.push(evidence);
			return evidence.startsHistory || (evidence.markers.length > 0 && this.found.ok) ? { ok: true, value: null } : this.found;
		},
		revision: async () => this.revision,
		now: () => this.now,
		monotonic: () => this.monotonic,
		logger: { isEnabled: () => true, log: (level, message) => void this.lines.push(`${level}: ${message}`) },
	});

	respond(id: string, order: Order): MakerReport | null {
		const report = this.reports.get(id) ?? null;
		if (order === 'report' || report === null) {
			return report;
		}
		this.orders.push(`${order} ${id}`);
		this.reports.set(id, { ...report, attempt: report.attempt + 1, isMaking: true, outcome: null });
		return this.reports.get(id) ?? null;
	}

	end(id: string, failure: Failed | null): void {
		const report = this.reports.get(id) ?? IDLE;
		const isRestored = this.orders.at(-1)?.startsWith('make_and_restore') === true;
		const value: MadeBackup = { name: `of ${id}`, at: this.now, revision: 5, bytes: 10, isRestored, milliseconds: 1 };
		this.reports.set(id, { ...report, isMaking: false, outcome: failure ?? { ok: true, value }, good: failure === null ? value : report.good });
	}

	/** Advances the clock one second per tick. */
	async pass(seconds: number): Promise<void> {
		for (let i = 0; i < seconds; i++) {
			this.now += 1_000;
			this.monotonic += 1_000;
			await this.schedule.tick();
		}
	}
}

test('backups: schedule: a follower makes the first backup at once, and the next after the interval', async () => {
	const fixture = new Fixture();
	await fixture.pass(2);
	assert.deepEqual(fixture.orders, ['make_and_restore b']);
	fixture.end('b', null);
	await fixture.pass(55);
	assert.equal(fixture.orders.length, 1);
	assert.equal(fixture.schedule.state?.newest?.name, 'of b');
	await fixture.pass(6);
	assert.deepEqual(fixture.orders, ['make_and_restore b', 'make b']);
});

test('backups: schedule: a recent backup at the target delays the next one', async () => {
	const fixture = new Fixture();
	fixture.found = { ok: true, value: { name: 'old', at: fixture.now - 30_000, bytes: 1, revision: 1, clusterId: '1', isEncrypted: false } };
	await fixture.pass(25);
	assert.deepEqual(fixture.orders, []);
	await fixture.pass(10);
	assert.equal(fixture.orders.length, 1);
});

test('backups: schedule: a new leader waits for a backup that is already running', async () => {
	const fixture = new Fixture();
	fixture.reports.set('c', { ...IDLE, attempt: 7, isMaking: true });
	await fixture.pass(20);
	assert.deepEqual(fixture.orders, []);
	assert.equal(fixture.schedule.state?.making, 'c');
	fixture.end('c', null);
	await fixture.pass(1);
	assert.equal(fixture.schedule.state?.newest?.name, 'of c');
});

test('backups: schedule: after a failure another member retries, and the problem is reported until a backup succeeds', async () => {
	const fixture = new Fixture();
	await fixture.pass(2);
	fixture.end('b', FULL);
	await fixture.pass(1);
	assert.equal(fixture.schedule.state?.problem?.reason, 'it is full');
	await fixture.pass(7);
	assert.deepEqual(fixture.orders, ['make_and_restore b', 'make_and_restore c']);
	fixture.end('c', null);
	await fixture.pass(1);
	assert.equal(fixture.schedule.state?.problem, null);
});

test('backups: schedule: while backups keep failing, every member gets a turn, including the leader', async () => {
	const fixture = new Fixture();
	for (const id of ['b', 'c', 'a', 'b', 'c', 'a']) {
		await fixture.pass(8);
		assert.equal(fixture.schedule.state?.making, id);
		fixture.end(id, FULL);
	}
});

test('backups: schedule: if a member stops responding during a backup, another member takes over', async () => {
	const fixture = new Fixture();
	await fixture.pass(2);
	fixture.reports.set('b', null);
	await fixture.pass(15);
	assert.deepEqual(fixture.orders, ['make_and_restore b', 'make_and_restore c']);
});

test('backups: schedule: a member that restarts during a backup counts as failed', async () => {
	const fixture = new Fixture();
	await fixture.pass(2);
	fixture.reports.set('b', IDLE);
	await fixture.pass(1);
	assert.match(fixture.schedule.state?.problem?.reason ?? '', /restarted/);
});

test('backups: schedule: the leader makes the backup if no follower responds', async () => {
	const fixture = new Fixture();
	fixture.reports.set('b', null);
	fixture.reports.set('c', null);
	await fixture.pass(2);
	assert.deepEqual(fixture.orders, ['make_and_restore a']);
});

test('backups: schedule: a backup overdue by two intervals is logged, once per interval', async () => {
	const fixture = new Fixture();
	fixture.found = FULL;
	for (let i = 0; i < 130; i++) {
		await fixture.pass(1);
		for (const id of ['a', 'b', 'c']) {
			if (fixture.reports.get(id)?.isMaking === true) {
				fixture.end(id, FULL);
			}
		}
	}
	const errors = () => fixture.lines.filter((line) => line === 'error: backup is overdue').length;
	assert.equal(errors(), 1);
	assert.equal(fixture.schedule.state?.isOverdue, true);
	await fixture.pass(60);
	assert.equal(errors(), 2);
});

test('backups: schedule: a member that is not the leader orders no backups and reports no state', async () => {
	const fixture = new Fixture();
	await fixture.pass(2);
	fixture.leads = false;
	await fixture.pass(100);
	assert.equal(fixture.orders.length, 1);
	assert.equal(fixture.schedule.state, null);
});

test('backups: schedule: a requested backup starts at once, and only once', async () => {
	const fixture = new Fixture();
	await fixture.pass(2);
	fixture.end('b', null);
	await fixture.pass(1);
	fixture.schedule.requestBackup();
	fixture.schedule.requestBackup();
	await fixture.pass(3);
	assert.equal(fixture.orders.length, 2);
});

test('backups: schedule: with two members, the leader takes over from a follower that failed', () => {
	const members = [
		{ id: 'a', learner: false },
		{ id: 'b', learner: false },
	];
	assert.equal(chooseMaker(members, { selfId: 'a', failed: [] }), 'b');
	assert.equal(chooseMaker(members, { selfId: 'a', failed: ['b'] }), 'a');
	assert.equal(chooseMaker([], { selfId: 'a', failed: [] }), 'a');
});

test('backups: schedule: a restore is recorded with the markers of all members, before any backup is ordered', async () => {
	const fixture = new Fixture();
	const marker = { importedAt: fixture.now - 9_000, revision: 3, stateAt: null };
	const later = { ...marker, importedAt: fixture.now };
	fixture.reports.set('b', { ...IDLE, marker: later });
	fixture.reports.set('c', { ...IDLE, marker });
	fixture.found = FULL;
	await fixture.pass(20);
	assert.deepEqual(fixture.orders, []);
	fixture.found = { ok: true, value: null };
	await fixture.pass(10);
	assert.deepEqual([fixture.orders.length, fixture.evidence.at(-1)?.markers], [1, [later, marker]]);
});

const PAUSED: Failed = { ok: false, kind: 'history', reason: 'backups are paused' };

test('backups: schedule: only a request for a new history ends a pause', async () => {
	const fixture = new Fixture();
	fixture.found = PAUSED;
	await fixture.pass(100);
	fixture.schedule.requestBackup();
	await fixture.pass(2);
	assert.deepEqual([fixture.orders, fixture.schedule.state?.problem?.kind], [[], 'history']);
	fixture.schedule.requestBackup({ startsHistory: true });
	await fixture.pass(1);
	assert.equal(fixture.orders.length, 1);
});

test('backups: schedule: a request for a new history does not apply to a later pause', async () => {
	const fixture = new Fixture();
	fixture.schedule.requestBackup({ startsHistory: true });
	await fixture.pass(2);
	fixture.end('b', null);
	fixture.found = PAUSED;
	await fixture.pass(100);
	assert.equal(fixture.orders.length, 1);
});

test('backups: schedule: a leader that loses access to the target still orders backups', async () => {
	const fixture = new Fixture();
	await fixture.pass(2);
	fixture.end('b', null);
	fixture.found = FULL;
	await fixture.pass(65);
	assert.equal(fixture.orders.length, 2);
});

const HOURS = 8 * 3_600_000;
const stored = (at: number, revision: number): ListedBackup => ({ name: 'stored', at, bytes: 1, revision, clusterId: '1', isEncrypted: false });

test('backups: schedule: a step of the wall clock changes neither the schedule nor the age, nor the time of the next test restore', async () => {
	for (const step of [-HOURS, HOURS]) {
		const fixture = new Fixture();
		await fixture.pass(2);
		fixture.end('b', null);
		await fixture.pass(1);
		fixture.now += step;
		await fixture.pass(58);
		assert.deepEqual([fixture.orders.length, fixture.now - (fixture.schedule.state?.ageFrom ?? 0)], [1, 59_000]);
		await fixture.pass(1);
		assert.deepEqual(fixture.orders, ['make_and_restore b', 'make b']);
	}
});

test('backups: schedule: a new leader takes the age of a backup from the member that made it, not from its date', async () => {
	for (const skew of [-HOURS, HOURS]) {
		const fixture = new Fixture();
		const backup = stored(fixture.now + skew, 5);
		const good = { ...backup, isRestored: true, milliseconds: 1 };
		fixture.found = { ok: true, value: backup };
		fixture.reports.set('b', { ...IDLE, good, goodAgeMs: 40_000, restoredAt: good.at, restoredAgeMs: 3_590_000 });
		await fixture.pass(20);
		assert.deepEqual(fixture.orders, []);
		await fixture.pass(1);
		assert.deepEqual(fixture.orders, ['make_and_restore b']);
	}
});

test('backups: schedule: a backup of unknown age that is dated in the future is reported, and does not count as recent', async () => {
	const fixture = new Fixture();
	const backup = stored(fixture.now + HOURS, 5);
	fixture.found = { ok: true, value: { ...backup, lastDated: backup } };
	await fixture.pass(2);
	const { state } = fixture.schedule;
	assert.deepEqual([fixture.orders.length, state?.isOverdue, state?.futureBackup], [1, true, 'stored']);
	assert.match(fixture.lines.join(), /warn: a backup is dated in the future/);
});

test('backups: schedule: a check for a restore that could not run is repeated before the next backup', async () => {
	const fixture = new Fixture();
	fixture.revision = null;
	await fixture.pass(5);
	assert.deepEqual(fixture.orders, []);
	fixture.revision = 5;
	await fixture.pass(1);
	assert.deepEqual([fixture.evidence.at(-1)?.revision, fixture.orders.length], [5, 1]);
});

test('backups: schedule: a follower reports a leader without backup options, but not one that misses a poll', async () => {
	const lines: string[] = [];
	let [time, responds] = [0, false];
	const monitor = new LeaderMonitor(60_000, {
		leader: () => 'a',
		report: async () => (responds ? IDLE : null),
		learn: () => {},
		monotonic: () => time,
		logger: { isEnabled: () => true, log: (level) => void lines.push(level) },
	});
	const ages = [];
	for (responds of [false, true, false, false, false, false, true]) {
		time += 5_000;
		await monitor.tick();
		ages.push(monitor.unscheduledMs);
	}
	assert.deepEqual([ages, lines], [[null, null, null, null, 10_000, 15_000, null], ['error']]);
});
