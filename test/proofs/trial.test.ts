/**
 * A trial of three etcd members with TLS and auth, under the Kubernetes mix. The clients use only the leader, so the followers' counters show the
 * trial's calls alone. The last version of etcd is first filled with MEGABYTES of incompressible values.
 */
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { textOf } from '../../src/cli/trial/report.ts';
import { ETCD_VERSIONS } from '../support/from-etcd/etcd-from-go.ts';
import { openClient } from '../support/from-etcd/migration-driver.ts';
import { startPair } from '../support/from-etcd/migration-pair.ts';
import { callsBetween, runTrial } from '../support/from-etcd/trial-command.ts';
import type { Driver } from '../support/loads/driver.ts';
import { outputOf } from '../support/processes/run.ts';
import { usageOf } from '../support/processes/usage.ts';

const MEGABYTES = Number(process.env['MEGABYTES'] ?? 0);
const VALUE_BYTES = 50_000;
const RATE = 200;
/** The share of the mix's requests that are writes. */
const WRITE_SHARE = 0.85;
/**
 * etcd's compaction reads every value while it blocks writes. If the machine has evicted a large file from the page cache, etcd's clients time out
 * even without a trial. The flag needs etcd 3.6 and root.
 */
const KEEP_IN_MEMORY = { 'memory-mlock': 'true' };

async function tryUnderLoad(pair, driver: Driver, { megabytes, exitCode }) {
	const leader = await pair.leaderOf(pair.etcd);
	const followers = pair.etcd.filter((member) => member !== leader);
	await driver.run({ mode: 'fill', prefix: '/ballast/', keys: (megabytes * 1e6) / VALUE_BYTES, valueBytes: VALUE_BYTES });
	await driver.run({ mode: 'fill-mix' });
	const curl = ['-sSf', '--cacert', pair.pki.ca, '--cert', pair.files.cert, '--key', pair.files.key];
	const metrics = () => Promise.all(followers.map(({ clientUrl }) => outputOf('curl', [...curl, `${clientUrl}/metrics`])));
	const earlier = await metrics();
	const load = driver.run({ mode: 'mix', rate: RATE, seconds: 3_600 });
	const flags = pair.sourceFlags.filter((flag) => flag.startsWith('--source'));
	const startedAt = performance.now();
	const { report } = await runTrial(exitCode, [...flags, '--duration=20s', '--json', '--', ...leader.spec.args]).finally(() => driver.stopLoad());
	console.log(`${textOf(report)}The trial took ${Math.round((performance.now() - startedAt) / 1_000)} s`.replace(/^/gm, 'figure: '));
	const copied = followers.find(({ clientUrl }) => clientUrl === report.source.endpoint);
	return { report, copied, load: await load, calls: (await metrics()).map((page, i) => callsBetween(earlier[i], page)) };
}

function assertNear(reported: number, actual: number, share: number): void {
	assert.ok(Math.abs(reported - actual) <= share * actual, `reported ${reported}, but it is ${actual}`);
}

for (const version of ETCD_VERSIONS) {
	describe(`trial of etcd ${version}`, () => {
		// With auth, the cutover from etcd 3.4 needs consent.
		const blockers = /^(Debian|3\.4)/.test(version) ? 1 : 0;
		let pair = null;
		let driver = null;
		let result = null;
		before(async () => {
			const megabytes = version === ETCD_VERSIONS.at(-1) ? MEGABYTES : 0;
			pair = await startPair({ version, hasQuorate: false, etcdFlags: { 'election-timeout': '5000', ...(megabytes > 0 && KEEP_IN_MEMORY) } });
			driver = await openClient(pair, [await pair.leaderOf(pair.etcd)]);
			result = await tryUnderLoad(pair, driver, { megabytes, exitCode: blockers > 0 ? 3 : 0 });
		});
		after(() => {
			driver?.close();
			return pair?.end();
		});

		test('trial: the copy is equal, and has kept up', () => {
			assert.deepEqual([result.report.comparison.differences, result.report.liveWrites.revisionsBehind], [0, 0]);
		});

		test("trial: etcd's clients have no error", () => assert.deepEqual(result.load.errors, {}));

		test('trial: besides logins and status calls, one follower gets one member list, one snapshot and one watch', () => {
			const others = result.calls.map(({ Authenticate: _login, Status: _status, ...rest }) => rest);
			assert.deepEqual(others, [{ MemberList: 1, Snapshot: 1, Watch: 1 }, {}]);
		});

		test("trial: the report matches etcd's file, its process and its clients", () => {
			const { report, copied } = result;
			// bbolt extends the file ahead of its use, by 16 MiB.
			assertNear(report.etcd.fileBytes, statSync(join(copied.dataDir, 'member/snap/db')).size, 0.2);
			assertNear(report.etcd.memoryBytes, usageOf([copied.pid]).anonymousMiB * 2 ** 20, 0.3);
			assertNear(report.liveWrites.revisions / report.liveWrites.seconds, WRITE_SHARE * RATE, 0.2);
		});

		test('trial: the report has only true blockers, and warns of the shared disk', () => {
			assert.equal(result.report.blockers.length, blockers);
			assert.match(result.report.warnings.join(), /is on the disk of a running etcd/);
		});
	});
}
