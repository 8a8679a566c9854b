/**
 * Scheduled backups of three members under load, while members are killed and the backup target is temporarily full or unavailable. Every backup must
 * be restorable, and every gap of more than two intervals must have been logged. INTERVAL_MS, PERIODS and PERIODS_A_KILL lengthen the run (npm run
 * prove -- backups).
 */
// Tier: extended
// Needs: root
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { readName } from '../../../src/services/backups/work/backup-name.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { importSnapshot } from '../../support/from-etcd/etcd-snapshot.ts';
import { isFullForm } from '../../support/full-form.ts';
import { PutTimes, type Span } from '../../support/loads/put-times.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';
import { startMember } from '../../support/members/member.ts';

const INTERVAL_MS = Number(process.env['INTERVAL_MS'] ?? 1_000);
const PERIODS = Number(process.env['PERIODS'] ?? 1);
const PERIODS_PER_KILL = Number(process.env['PERIODS_A_KILL'] ?? 1);
const SIZE_MIB = Number(process.env['SIZE_MIB'] ?? 64);
/** How many intervals each fault of the target lasts. */
const FAULT_PERIODS = 3;
const WRITERS = 8;
const OVERDUE = 'backup is overdue';
/** Polls slowly, because scanning all log lines is expensive. */
const POLL_MS = 250;
const TIMEOUT_MS = 300_000;
/** Puts within this time before or after a kill are excluded from the latency comparison. */
const SETTLED_MS = 5_000;
/** Timestamps in backup names are rounded to whole seconds. */
const ROUNDING_MS = 1_000;

interface Listed {
	readonly name: string;
	readonly at: number;
}
interface LogLine {
	readonly ts: string;
	readonly msg: string;
}

/** A dedicated tmpfs that the test can fill up. Mounting it requires root. */
const mounted = makeTempDirectory('backup-target');
const { status, stderr } = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${SIZE_MIB}m`, 'quorate-test', mounted], { encoding: 'utf8' });
assert.equal(status, 0, `cannot mount a tmpfs (requires root): ${stderr}`);
after(() => spawnSync('umount', ['-l', mounted]));
const target = join(mounted, 'backups');

async function listed(): Promise<readonly Listed[]> {
	const { code, stdout, stderr: errors } = await quorateCtl('', ['backup', 'list', '--backup-target', target, '-w', 'json']);
	assert.equal(code, 0, errors);
	return (JSON.parse(stdout) as { readonly backups: readonly Listed[] }).backups;
}

function timesLogged(cluster: Cluster, message: string): readonly number[] {
	const lines = cluster.members.flatMap((member) => member.lines).filter((line) => line.includes(`"msg":"${message}"`));
	return lines.map((line) => Date.parse((JSON.parse(line) as LogLine).ts));
}

/** Returns the periods in which a member was taking a backup. The leader learns of its completion within a second. */
function backupSpans(cluster: Cluster): readonly Span[] {
	const lines = cluster.members.flatMap((member) => member.lines).filter((line) => line.includes('"msg":"backup completed"'));
	return lines.map((line) => {
		const { ts, milliseconds } = JSON.parse(line) as LogLine & { readonly milliseconds: number };
		return { from: Date.parse(ts) - milliseconds - ROUNDING_MS, to: Date.parse(ts) };
	});
}

/** Waits for `periods` backup intervals. No assertion depends on this, because a slow machine takes fewer backups. */
async function waitIntervals(periods: number): Promise<void> {
	const until = Date.now() + periods * INTERVAL_MS;
	await eventually(() => Date.now() >= until, { what: 'intervals to pass', withinMs: periods * INTERVAL_MS + 60_000, everyMs: POLL_MS });
}

async function waitForBackup(cluster: Cluster): Promise<void> {
	const before = timesLogged(cluster, 'backup completed').length;
	await eventually(() => timesLogged(cluster, 'backup completed').length > before, {
		what: 'another backup',
		withinMs: 5 * INTERVAL_MS + TIMEOUT_MS,
		everyMs: POLL_MS,
	});
}

/** Waits until the leader logs that a backup is overdue. */
async function waitForOverdue(cluster: Cluster): Promise<void> {
	const before = timesLogged(cluster, OVERDUE).length;
	await eventually(() => timesLogged(cluster, OVERDUE).length > before, {
		what: 'a log line about an overdue backup',
		withinMs: 5 * INTERVAL_MS + TIMEOUT_MS,
		everyMs: POLL_MS,
	});
}

/** Waits for a new log line that contains the given text. */
async function waitForProblem(cluster: Cluster, text: string): Promise<void> {
	const count = (): number => cluster.members.flatMap(({ lines }) => lines).filter((line) => line.includes(text)).length;
	const before = count();
	await eventually(() => count() > before, { what: `a log line with ${text}`, withinMs: 5 * INTERVAL_MS + TIMEOUT_MS, everyMs: POLL_MS });
}

async function killOne(cluster: Cluster, round: number): Promise<void> {
	const member = round % 2 === 0 ? await cluster.leader() : await cluster.follower();
	await member.kill();
	await member.start();
}

test('backups: with load, kills and a full, then unavailable target, every backup restores and every long gap is logged', async () => {
	spawnSync('mkdir', [target]);
	const flags = { 'backup-target': target, 'backup-interval': `${INTERVAL_MS}ms`, 'backup-keep': '100000', 'backup-restore-test': '10m' };
	await withCluster(3, { flags }, async (cluster) => {
		const endpoints = cluster.members.map(({ clientUrl }) => clientUrl);
		const workload = new PutWorkload({ endpoints, writers: WRITERS, isPaced: true, ...(isFullForm ? {} : { putsPerSecond: 10 }) });
		const times = isFullForm ? new PutTimes(endpoints) : null;
		const kills: Span[] = [];
		workload.start();
		await waitForBackup(cluster);
		for (let round = 0; round * PERIODS_PER_KILL < PERIODS; round++) {
			await waitIntervals(isFullForm ? PERIODS_PER_KILL : 0);
			const from = Date.now();
			await killOne(cluster, round);
			kills.push({ from: from - SETTLED_MS, to: Date.now() + SETTLED_MS });
		}
		if (!isFullForm) {
			// The rest of the test only concerns the target.
			await workload.stop();
		}
		if (times !== null) {
			await waitForBackup(cluster);
			await times.stop();
			const { all, within, outside, counts } = times.compare(backupSpans(cluster), kills);
			const p99 = [`${all.toFixed(1)} ms`, `${within.toFixed(1)} ms during backups`, `${outside.toFixed(1)} ms between backups`];
			console.log(`figure: p99 of a put ${p99.join(', ')}, of ${counts.join(', ')} puts`);
		}

		const ballast = join(mounted, 'ballast');
		// Write until ENOSPC, however much space a concurrent backup takes.
		const filling = spawnSync('dd', ['if=/dev/zero', `of=${ballast}`, 'bs=1M', `count=${SIZE_MIB + 1}`], {
			encoding: 'utf8',
			env: { ...process.env, LC_ALL: 'C' },
		});
		assert.match(filling.stderr, /No space left/, 'the target is full');
		await waitForProblem(cluster, '"kind":"full"');
		await waitIntervals(isFullForm ? FAULT_PERIODS : 0);
		rmSync(ballast);
		if (isFullForm) {
			await waitForBackup(cluster);
		}

		renameSync(target, `${target}-away`);
		await waitForProblem(cluster, '"kind":"away"');
		await waitForOverdue(cluster);
		const { stdout } = await quorateCtl((await cluster.leader()).clientUrl, ['backup', 'status']);
		assert.match(stdout, /OVERDUE[\s\S]*is it mounted\?/);
		assert.ok(!existsSync(target), 'the missing target directory must not be recreated');
		await waitIntervals(isFullForm ? FAULT_PERIODS : 0);
		renameSync(`${target}-away`, target);
		await waitForBackup(cluster);
		if (isFullForm) {
			await workload.stop();
		}

		const backups = await listed();
		const overdueTimes = timesLogged(cluster, OVERDUE);
		const gaps = backups.slice(1).map(({ at }, i) => ({ from: backups[i]?.at ?? 0, to: at }));
		const long = gaps.filter(({ from, to }) => to - from > 2 * INTERVAL_MS + 2 * ROUNDING_MS);
		const silent = long.filter(({ from, to }) => !overdueTimes.some((at) => at >= from && at <= to + INTERVAL_MS + ROUNDING_MS));
		console.log(`figure: ${backups.length} backups, ${long.length} gaps of more than two intervals, ${silent.length} of them not logged`);
		assert.deepEqual(silent, []);
		// The last backup is checked by starting a member from it.
		for (const { name } of isFullForm ? backups : backups.slice(0, 1)) {
			const { code, stderr: errors } = await quorateCtl('', ['backup', 'verify', name, '--restore', '--backup-target', target]);
			assert.equal(code, 0, `${name}: ${errors}`);
		}
		await startFrom(backups.at(-1)?.name ?? '');
	});
});

/** Starts a member from the backup alone, as after the loss of the whole cluster. */
async function startFrom(name: string): Promise<void> {
	const dataDir = join(makeTempDirectory('restored'), 'm1');
	assert.match(await importSnapshot(name, dataDir, ['--backup-target', target]), /^Found snapshots/);
	const member = await startMember({ dataDir });
	const client = new KvClient(member.clientUrl);
	assert.equal((await client.status()).revision, readName(name)?.revision);
	client.close();
	await member.stop();
}
