/**
 * Runs three members under load and faults: leader kills, pauses, killing all members, compaction while watchers are disconnected, and a snapshot
 * installed under open watchers. All requests and watch responses are recorded. The validators in test/robustness then check the eight watch
 * guarantees and the linearizability of the requests. ROUNDS is the number of clusters (6 in npm run prove -- watch-guarantees), and SEED seeds the
 * clients.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import { Keyspace } from '../../robustness/keyspace.ts';
import { persistedOf } from '../../robustness/persisted.ts';
import { BIG_REQUEST_BYTES } from '../../robustness/traffic/draw-request.ts';
import { Workload } from '../../robustness/traffic/workload.ts';
import { validate } from '../../robustness/validators/validators.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';
import { killAll } from '../../support/processes/server-process.ts';
import { testSeed } from '../../support/seed.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const SEED = testSeed(20_261_123);
/** A short log, so that a lagging follower soon needs a snapshot. The full run also uses the shortest allowed progress interval. */
const FLAGS = {
	'snapshot-count': isFullForm ? '100' : '50',
	'snapshot-catchup-entries': isFullForm ? '50' : '10',
	'max-request-bytes': String(BIG_REQUEST_BYTES),
	'watch-progress-notify-interval': isFullForm ? '100ms' : '400ms',
};
/** Initial number of revisions written while a follower is paused. */
const LAG = isFullForm ? 400 : 75;
const LAG_MAX = 4_000;
const ATTEMPTS_MAX = 10;
/** Number of revisions written between two faults. */
const REVISIONS = isFullForm ? 50 : 15;
/** The required coverage, as a fraction of a full round's. */
const SHARE = isFullForm ? 1 : 0.25;
const SNAPSHOT = '"received a snapshot"';
const LOST = '"lost a connection to a peer"';

interface FaultContext {
	readonly cluster: Cluster;
	readonly scene: Workload;
}

type Fault = (play: FaultContext) => Promise<void>;

const killLeader: Fault = async ({ cluster, scene }) => {
	const leader = await cluster.leader();
	await leader.kill('SIGKILL');
	await cluster.leader();
	await scene.progress(REVISIONS);
	await leader.start();
};

const FAULTS: Readonly<Record<string, Fault>> = {
	// In the short run, the next fault kills the leader.
	...(isFullForm ? { 'the leader is killed': killLeader } : {}),
	'history is compacted while watchers are disconnected': async ({ cluster, scene }) => {
		const away = isFullForm ? await cluster.follower() : await cluster.leader();
		const before = scene.compactions;
		// A restarted member serves before it has the newest entries. Watchers that reconnect by then receive every event, so the fault must be repeated.
		for (let attempt = 1; scene.compactions === before; attempt++) {
			assert.ok(attempt <= ATTEMPTS_MAX, `no watcher of ${away.name} received a compaction notice`);
			await away.kill('SIGKILL');
			const leader = await cluster.leader();
			await scene.progress(REVISIONS);
			const compacted = scene.seenRevision;
			await eventually(async () => (await scene.clients.compact(leader, compacted)).kind === 'ok', { what: 'a compaction' });
			await away.start();
			await eventually(() => scene.compactions > before || scene.seenAt(away) > compacted, {
				what: `the watchers of ${away.name} to reach revision ${compacted}`,
			});
		}
	},
	'the leader is paused': async ({ cluster, scene }) => {
		const leader = await cluster.leader();
		leader.pause();
		await cluster.leader();
		await scene.progress(REVISIONS);
		leader.resume();
	},
	'a follower catches up from a snapshot': async ({ cluster, scene }) => {
		const follower = await cluster.follower();
		const before = countSnapshots(follower);
		const countLost = (): number => cluster.awake.flatMap(({ lines }) => lines).filter((line) => line.includes(LOST)).length;
		for (let lag = LAG; countSnapshots(follower) === before; lag *= 2) {
			assert.ok(lag <= LAG_MAX, `${follower.name} has received no snapshot, ${lag} revisions behind`);
			follower.pause();
			// Until the connection is dropped, the entries that the follower lacks just wait in its socket.
			const lost = countLost();
			await eventually(() => countLost() > lost, { what: `the connection to ${follower.name} to be dropped` });
			await scene.progress(lag);
			follower.resume();
			await eventually(async () => (await follower.client.status()).revision >= scene.seenRevision - 50, {
				what: `${follower.name} to catch up`,
				withinMs: 60_000,
			});
		}
	},
	'a response is too large for one message': async ({ cluster, scene }) => {
		const leader = await cluster.leader();
		for (let i = 0; i < 3; i++) {
			await scene.clients.writeBig(leader);
		}
	},
	'all are killed at once': async ({ cluster, scene }) => {
		await killAll(cluster.members);
		await cluster.startAll();
		await scene.progress(REVISIONS);
	},
};

/** Saves the history for debugging, and returns the file's path. */
function saveHistory({ history }: Workload): string {
	const file = join(mkdtempSync(join(tmpdir(), 'quorate-history-')), 'history.json');
	writeFileSync(file, JSON.stringify(history));
	return file;
}

function countSnapshots(member: Member): number {
	return member.lines.filter((line) => line.includes(SNAPSHOT)).length;
}

async function runRound(cluster: Cluster, seed: number): Promise<Workload> {
	const scene = new Workload(cluster.members, new SeededRandom(seed));
	scene.start();
	try {
		await scene.progress(2 * REVISIONS);
		for (const [title, fault] of Object.entries(FAULTS)) {
			const startedAt = performance.now();
			await fault({ cluster, scene });
			await scene.progress(REVISIONS);
			console.log(`${title}: ${Math.round(performance.now() - startedAt)} ms, up to revision ${scene.seenRevision}`);
		}
		await scene.finish();
		return scene;
	} catch (error) {
		await scene.abandon();
		throw new Error(`${String(error)}\nhistory kept in ${saveHistory(scene)}`, { cause: error });
	}
}

/** A run proves nothing without enough load, or without the situations that it is meant to exercise. */
function assertEnough({ history, compactions }: Workload): void {
	const succeeded = history.operations.filter(({ outcome }) => outcome.kind === 'ok').length;
	const responses = history.sessions.flatMap(({ responses }) => responses);
	const count = (kind: string): number => responses.filter((response) => response.kind === kind).length;
	const fragments = responses.filter(({ isFragment }) => isFragment).length;
	const events = responses.reduce((sum, response) => sum + response.events.length, 0);
	const unknown = history.operations.filter(({ outcome }) => outcome.kind === 'unknown').length;
	console.log(
		`figure: ${succeeded} requests succeeded, ${unknown} with an unknown outcome; ${history.sessions.length} watch sessions, ${events} events`,
	);
	console.log(`figure: ${count('progress')} progress notifications, ${fragments} fragments, ${compactions} compaction notices`);
	const isEnough = succeeded >= 1_000 * SHARE && events >= 10_000 * SHARE && count('progress') >= 500 * SHARE;
	assert.ok(isEnough && fragments > 0 && compactions > 0, 'the run had too little coverage');
}

for (let round = 1; round <= ROUNDS; round++) {
	test(`cluster: watch guarantees: hold under kill, pause, compaction and snapshot, and requests are linearizable (round ${round})`, async () => {
		await withCluster(3, { flags: FLAGS }, async (cluster) => {
			const scene = await runRound(cluster, SEED + round);
			assertEnough(scene);
			const { changes, seenAt, problems } = persistedOf(scene.fullSessions);
			assert.deepEqual(problems, []);
			const found = validate({ ...scene.history, keyspace: new Keyspace(changes), seenAt });
			assert.equal(found.join('\n'), '', found.length === 0 ? '' : `history kept in ${saveHistory(scene)}:\n${found.join('\n')}`);
			await cluster.assertEqualStores();
		});
	});
}
