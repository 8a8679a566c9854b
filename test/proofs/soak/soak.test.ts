/**
 * Runs the Kubernetes mix on three members, with regular faults on two of them. The history must be correct, and the resources of the member that
 * never restarts must level off. SOAK_MEGABYTES sets the size of the live data, SOAK_SECONDS the duration, and SOAK_RATE the requests per second.
 * The intervals scale with the duration. A run of a few minutes ends during the warm-up, so its resources may still be growing.
 */
import assert from 'node:assert/strict';
import { globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../../src/base/random.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { quorateCommand } from '../../support/members/member.ts';
import { run } from '../../support/processes/run.ts';
import { destroyMembers, enableAuth, REGISTRY, type SoakMember, startMembers } from './cluster.ts';
import { CATCH_UP_MS, injectFault } from './faults.ts';
import { checkHistory, digestOf } from './history.ts';
import { assertLevelsOff, levelsOf } from './leveling.ts';
import { CLIENTS, Mix } from './mix.ts';
import { Recorder } from './recorder.ts';
import { Watcher } from './watcher.ts';

const MEGABYTES = Number(process.env['SOAK_MEGABYTES'] ?? 1_000);
const SECONDS = Number(process.env['SOAK_SECONDS'] ?? 3_600);
const RATE = Number(process.env['SOAK_RATE'] ?? 300);
const SEED = Number(process.env['TEST_SEED'] ?? 1);

const DURATION_MS = SECONDS * 1_000;
/** The history is limited by revisions instead of time. Otherwise its size would follow the machine's speed, and could hide or feign a leak. */
const COMPACTION_REVISIONS = Math.ceil((RATE * SECONDS) / 60);
const COMPACTION_CHECK_MS = 1_000;
/** Each third of the run has the same number of backups. */
const BACKUP_SECONDS = Math.ceil(SECONDS / 6);
const FAULT_MS = Math.max(10_000, DURATION_MS / 20);
const SAMPLE_MS = Math.max(500, DURATION_MS / 720);
const PROGRESS_MS = 60_000;
const LIST_MS = 5_000;
const PROBE_MS = 500;
const GRANT_MS = 5_000;
/** Shorter than the interval between faults in a full run, because a new leader extends all leases. */
const EVENT_SECONDS = Math.max(20, Math.round(SECONDS / 60));
const OUTPUT = 'test/results/soak';
const TOLERANCES = {
	'anonymous memory in MiB': { fraction: 0.1 },
	'open descriptors': { amount: 4 },
	'bytes in use': { fraction: 0.01 },
	// A control: if the keys grow too, the cause is the load or the expiry of leases, and not the store.
	'live keys': { fraction: 0.02 },
};

const ended = new AbortController();
const samples: Record<string, number>[] = [];
const notableLines = new Set<string>();
const backupTarget = makeTempDirectory('backups');
/** Includes the backups that have since expired. */
const storedBackups = new Set<string>();
let members: readonly SoakMember[] = [];
let watchers: readonly Watcher[] = [];
let recorder: Recorder;

/** Repeats `step` for the duration of the test. A step that takes longer than the interval delays the next one. */
async function every(intervalMs: number, step: (round: number) => unknown, offsetMs = 0): Promise<void> {
	const end = performance.now() + DURATION_MS;
	let due = performance.now() + offsetMs;
	for (let round = 0; due < end; round++) {
		await sleep(Math.max(0, due - performance.now()), null, { signal: ended.signal });
		await step(round);
		due = Math.max(due + intervalMs, performance.now());
	}
}

async function sample({ member, root }: SoakMember): Promise<void> {
	const { dbSizeInUse, dbSize } = await eventually(() => root.call('Maintenance/Status'), { what: `the status of ${member.name}` });
	const { count } = await recorder.call('KV/Range', { ...REGISTRY, count_only: true });
	// RssAnon excludes the store's mapped pages, which the kernel can reclaim.
	const kibibytes = Number(/^RssAnon:\s*(\d+) kB$/m.exec(readFileSync(`/proc/${member.pid}/status`, 'utf8'))?.[1]);
	samples.push({
		revision: recorder.revision,
		'live keys': Number(count),
		'anonymous memory in MiB': Math.round(kibibytes / 1_024),
		'open descriptors': readdirSync(`/proc/${member.pid}/fd`).length,
		'bytes in use': Number(dbSizeInUse),
		'file bytes': Number(dbSize),
	});
}

/** As in kube-apiserver, each compaction keeps the history of the latest interval. It also keeps what a watcher or a list still needs. */
function compactRegularly({ root }: SoakMember): Promise<void> {
	let previous = recorder.revision;
	return every(COMPACTION_CHECK_MS, async () => {
		if (recorder.revision < previous + COMPACTION_REVISIONS) {
			return;
		}
		const revision = Math.min(previous, recorder.oldestNeededRevision, ...watchers.map((watcher) => watcher.revision));
		previous = recorder.revision;
		const compact = () => root.call('KV/Compact', { revision }).catch((error) => assert.match(error.message, /has been compacted/));
		await eventually(compact, { what: `a compaction at revision ${revision}` });
	});
}

async function runLoad(mix: Mix): Promise<void> {
	const [survivor] = members;
	const requestMs = 1_000 / RATE;
	await mix.grantEventLease(EVENT_SECONDS);
	await Promise.all([
		...Array.from({ length: CLIENTS }, (_, i) => every(CLIENTS * requestMs, () => mix.send(), i * requestMs)),
		...members.map(({ user }) => every(PROBE_MS, () => recorder.probe(user, mix.randomPodKey()))),
		every(GRANT_MS, () => mix.grantEventLease(EVENT_SECONDS)),
		every(LIST_MS, () => mix.listNamespace()),
		compactRegularly(survivor),
		every(FAULT_MS, (round) => injectFault(members, { round, intervalMs: FAULT_MS }), FAULT_MS / 4),
		every(PROGRESS_MS, keepNotableLines),
		every(SAMPLE_MS, noteStoredBackups),
		every(SAMPLE_MS, () => sample(survivor)),
		every(PROGRESS_MS, (round) => console.log(`progress: minute ${round + 1}: ${JSON.stringify(samples.at(-1))}`), PROGRESS_MS),
	]);
}

function noteStoredBackups(): void {
	for (const name of globSync('snapshots/*/*.db', { cwd: backupTarget })) {
		storedBackups.add(name);
	}
}

/** Only the latest lines of a member's log are kept, which may not cover the whole run. */
function keepNotableLines(): void {
	for (const line of members.flatMap(({ member }) => member.lines)) {
		if (/backup completed|received a snapshot/.test(line)) {
			notableLines.add(line);
		}
	}
}

function countLogLines(message: string): number {
	keepNotableLines();
	return [...notableLines].filter((line) => line.includes(`"msg":"${message}"`)).length;
}

describe(`soak: ${MEGABYTES} MB for ${SECONDS} s`, () => {
	before(async () => {
		members = await startMembers(backupTarget, BACKUP_SECONDS);
		await enableAuth(members[0]);
		recorder = new Recorder(members.map(({ user }) => user));
		const mix = new Mix(recorder, new SeededRandom(SEED));
		await mix.fill(MEGABYTES);
		watchers = members.map(({ user }, i) => {
			const watcher = new Watcher(recorder.revision, { keepsChanges: i === 0 });
			void watcher.follow(user, ended.signal);
			return watcher;
		});
		await runLoad(mix);
		console.log('progress: reading all keys');
		await mix.listEverything();
	});

	after(async () => {
		ended.abort();
		await destroyMembers(members);
		mkdirSync(OUTPUT, { recursive: true });
		writeFileSync(`${OUTPUT}/samples.json`, JSON.stringify(samples));
		for (const { member } of members) {
			writeFileSync(`${OUTPUT}/${member.name}.log`, member.lines.join('\n'));
		}
		console.log(`progress: the samples and the members' logs are in ${OUTPUT}`);
	});

	test('soak: the watchers of all members receive the same events', async () => {
		const last = recorder.revision;
		for (const [i, watcher] of watchers.entries()) {
			const what = `the watcher of ${members[i].member.name} to reach revision ${last} (its last error: ${watcher.lastError})`;
			await eventually(() => watcher.revision >= last, { what, withinMs: CATCH_UP_MS });
		}
		// Leases are still expiring, so the watchers may be at different later revisions.
		const expected = watchers[0].changes.filter(({ revision }) => revision <= last);
		for (const [i, { digests }] of watchers.entries()) {
			const differing = expected.find((change, at) => digests[at] !== digestOf(change));
			assert.equal(differing, undefined, `the watcher of ${members[i].member.name} received another event than ${JSON.stringify(differing)}`);
		}
	});

	test('soak: the history is linearizable, and no acknowledged write is lost', () => {
		const { acknowledged, unknown, reads } = recorder.history;
		const { changes } = watchers[0];
		console.log(`figure: ${acknowledged.length} writes, ${unknown.length} with an unknown outcome, ${reads.length} reads, ${changes.length} events`);
		checkHistory({ ...recorder.history, changes });
		assert.ok(acknowledged.length >= (RATE * SECONDS) / 4, 'the run had too few writes to reveal a leak');
	});

	test('soak: requests fail only as unavailable or timed out', () => {
		assert.deepEqual([...recorder.unexpectedErrors], []);
	});

	test('soak: the members have equal stores and no alarm', async () => {
		const revision = await members[0].root.put('/registry/last', '');
		const hashes = [];
		for (const { root } of members) {
			// A linearizable read returns once the member has applied the revision.
			await root.get('/registry/last');
			hashes.push((await root.call('Maintenance/HashKV', { revision }, CATCH_UP_MS)).hash);
			assert.deepEqual((await root.call('Maintenance/Status')).errors, []);
		}
		assert.equal(new Set(hashes).size, 1, `the hashes of revision ${revision} differ: ${hashes.join(', ')}`);
	});

	test('soak: backups continue despite the faults', () => {
		// On a busy machine, a backup takes longer than the interval between faults, so its member is often stopped while it verifies the upload.
		const backups = storedBackups.size;
		console.log(`figure: ${backups} backups stored, ${countLogLines('backup completed')} verified by their members`);
		console.log(`figure: ${countLogLines('received a snapshot')} snapshot transfers`);
		assert.ok(backups >= SECONDS / BACKUP_SECONDS / 2, `only ${backups} backups were made, with an interval of ${BACKUP_SECONDS} s`);
	});

	test('soak: the latest backup can be restored', async () => {
		const { command, args } = quorateCommand(['backup', 'verify', 'latest', '--restore', '--backup-target', backupTarget], 'launcher');
		const { code, stdout, stderr } = await run(command, args, { withinMs: CATCH_UP_MS });
		assert.equal(code, 0, stdout + stderr);
	});

	for (const [name, tolerance] of Object.entries(TOLERANCES)) {
		test(`soak: ${name}: levels off on the member that never restarts`, () => {
			const series = samples.map((each) => each[name]);
			console.log(`figure: ${name}: medians of the three thirds ${levelsOf(series).join(', ')}; peak ${Math.max(...series)}`);
			assertLevelsOff(series, tolerance);
		});
	}
});
