/**
 * Measures a migration with the stock Go client, TLS and auth: the pause of writes at the cutover for each size in MEGABYTES, and the effect of
 * following on an etcd that takes its highest rate of writes. The results are printed as figures. Needs Linux and two cores.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { test } from 'node:test';
import { buildDriver, Driver } from '../../bench/suite/driver.ts';
import { trackChild } from '../support/cleanup.ts';
import { ETCD_VERSIONS } from '../support/etcd-from-go.ts';
import { delay } from '../support/eventually.ts';
import { median } from '../support/median.ts';
import { type MigrationPair, ROOT, withPair } from '../support/migration-pair.ts';

const MEGABYTES = (process.env['MEGABYTES'] ?? '10,1000').split(',').map(Number);
const ROUNDS = Number(process.env['ROUNDS'] ?? 3);
const SECONDS = Number(process.env['SECONDS_PER_RUN'] ?? 8);
const VALUE_BYTES = 5_000;
const QUOTA = { 'quota-backend-bytes': String(8 * 2 ** 30) };

/** The client is identified as root by its certificate. */
async function openClient(pair: MigrationPair, members): Promise<Driver> {
	const driver = new Driver(1, { ca: pair.pki.ca, ...(await pair.pki.issue(ROOT.name)) });
	await driver.run({ mode: 'connect', endpoints: members.map(({ clientUrl }) => clientUrl), connections: members.length });
	return driver;
}

/** Returns when a member logged that it entered a phase, in milliseconds. */
function timeOfPhase(member, phase: string): number {
	const line = member
		.tail(10_000)
		.split('\n')
		.findLast((each) => each.includes('migration: phase changed') && each.includes(`"phase":"${phase}"`));
	return Date.parse(JSON.parse(line.slice(line.indexOf('{'))).ts);
}

function pin(pids: readonly number[], core: number): void {
	for (const pid of pids) {
		execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', String(core), String(pid)]);
	}
}

async function measurePause(pair: MigrationPair, megabytes: number): Promise<string> {
	const filler = await openClient(pair, pair.etcd);
	await filler.run({ mode: 'fill', prefix: '/data/', keys: (megabytes * 1e6) / VALUE_BYTES, valueBytes: VALUE_BYTES, clients: 64 });
	filler.close();
	const began = performance.now();
	await pair.start();
	const loadSeconds = (performance.now() - began) / 1_000;
	// The first comparison may have to read each member's file from the disk.
	await pair.awaitStatus('no blockers', ({ blockers }) => blockers.length === 0, 600_000);
	const writer = await openClient(pair, pair.quorate);
	const { promise: isWriting, resolve } = Promise.withResolvers();
	const writes = writer.run({ mode: 'put', prefix: '/live/', keys: 1_000, valueBytes: 256, rate: 100, warmup: 1, seconds: 600 }, resolve);
	await isWriting;
	await pair.must('cutover');
	await delay(500);
	writer.stopLoad();
	const { write, errors } = await writes;
	writer.close();
	assert.deepEqual(errors ?? {}, {});
	const held = Math.max(...pair.quorate.map((member) => timeOfPhase(member, 'switched') - timeOfPhase(member, 'fencing')));
	return `loaded in ${loadSeconds.toFixed(1)} s; writes held for ${held} ms; slowest of ${write.count} writes during the command ${Math.round(write.max)} ms`;
}

/** etcd and its writers share one core. The watcher or quorate has the other, as if it ran on other machines. */
async function measureFollowing(pair: MigrationPair): Promise<string> {
	const pidsOf = (members) => members.map(({ pid }) => pid);
	pin([process.pid, ...pidsOf(pair.etcd)], 0);
	const writer = await openClient(pair, pair.etcd);
	pin([process.pid, ...pidsOf(pair.quorate)], 1);
	const load = async () => {
		const result = await writer.run({ mode: 'put', prefix: '/live/', keys: 10_000, valueBytes: 256, clients: 200, warmup: 1, seconds: SECONDS });
		assert.deepEqual(result.errors ?? {}, {});
		return { p99: result.write.p99, rate: result.requests / result.seconds };
	};
	const runs = { watcher: [], following: [] };
	const lags = [];
	for (let round = 0; round < ROUNDS; round++) {
		const access = [`--cacert=${pair.pki.ca}`, `--cert=${pair.files.cert}`, `--key=${pair.files.key}`, `--user=${ROOT.name}:${ROOT.password}`];
		const watcher = spawn('etcdctl', [`--endpoints=${pair.etcd[0].clientUrl}`, ...access, 'watch', '--prefix', ''], { stdio: 'ignore' });
		trackChild(watcher);
		runs.watcher.push(await load());
		assert.equal(watcher.exitCode, null);
		watcher.kill();
		await pair.start();
		await pair.awaitStatus('no blockers', ({ blockers }) => blockers.length === 0);
		const status = pair.caller(await pair.leaderOf(pair.quorate));
		const sample = () => status.call('Migration/Status').then(({ revision, source_revision }) => lags.push(Math.max(0, source_revision - revision)));
		const samples = [];
		const timer = setInterval(() => samples.push(sample()), 500);
		runs.following.push(await load().finally(() => clearInterval(timer)));
		await Promise.all(samples);
		await pair.must('abort');
	}
	writer.close();
	const show = (all) => `p99 ${all.map(({ p99 }) => Math.round(p99)).join('/')} ms at ${Math.round(median(all.map(({ rate }) => rate)))} writes/s`;
	const ratio = median(runs.following.map(({ p99 }, i) => p99 / runs.watcher[i].p99)).toFixed(2);
	return `with a watcher ${show(runs.watcher)}; followed ${show(runs.following)}; ratio ${ratio}; lag ${median(lags)} revisions, at most ${Math.max(...lags)}`;
}

buildDriver();

for (const version of ETCD_VERSIONS) {
	for (const megabytes of MEGABYTES) {
		test(`migration: speed: no write fails during the cutover from etcd ${version} with ${megabytes} MB`, () =>
			withPair({ version, etcdFlags: QUOTA, flags: QUOTA }, async (pair) => {
				console.log(`figure: etcd ${version}, ${megabytes} MB: ${await measurePause(pair, megabytes)}`);
			}));
	}

	// Without fsyncs, quorate does not compete with etcd for the one disk.
	test(`migration: speed: no write fails while etcd ${version} is followed at its highest rate`, () =>
		withPair({ version, flags: { 'unsafe-no-fsync': 'true' } }, async (pair) => {
			try {
				console.log(`figure: etcd ${version}: ${await measureFollowing(pair)}`);
			} finally {
				execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', '0,1', String(process.pid)]);
			}
		}));
}
