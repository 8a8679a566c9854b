/** Migrations from a real etcd that are refused, aborted or disturbed. */
// Tier: extended
import assert from 'node:assert/strict';
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { ETCD_VERSIONS, hasV2Api } from '../../support/from-etcd/etcd-from-go.ts';
import { APP, type MigrationPair, startPair, withPair } from '../../support/from-etcd/migration-pair.ts';
import { fullTest } from '../../support/full-form.ts';
import type { Member } from '../../support/members/member.ts';
import { alterValue } from '../../support/storage/alter-store.ts';

const SMALL = { count: 1, isSecure: false, etcdFlags: { 'heartbeat-interval': '20', 'election-timeout': '100' } };
const [ORIGINAL, ALTERED] = ['the original value', 'the replaced value'];
const ALL_KEYS = { key: '\0', range_end: '\0' };

for (const version of ETCD_VERSIONS) {
	describe(`recovery of a migration from etcd ${version}`, () => {
		// Each of these tests continues where the previous one ended.
		const state = {};
		before(async () => {
			const pair = await startPair({ ...SMALL, version, hasRelays: true });
			Object.assign(state, { pair, etcd: pair.caller(pair.etcd[0]), quorate: pair.caller(pair.quorate[0]) });
		});
		after(() => state.pair?.end());
		testBadSources(state);
		testAbort(state);
		testCompaction(state);
		testRestore(state);
	});
	testRefusals(version);
	testSharedJwt(version);
	testDifferences(version);
}

async function assertFails(pair: MigrationPair, args: readonly string[], message: RegExp): Promise<void> {
	const { code, stdout, stderr } = await pair.migrate(...args);
	assert.match(stdout + stderr, message);
	assert.notEqual(code, 0);
}

function awaitReady(pair: MigrationPair) {
	return pair.awaitStatus('no blockers', ({ phase, blockers }) => phase === 'following' && blockers.length === 0);
}

async function hashOf(caller) {
	const { hash, compact_revision: compacted, header } = await caller.call('Maintenance/HashKV');
	return { hash, compacted, revision: header.revision };
}

function testBadSources(state) {
	const cases = [
		[test, 'is missing', () => [], /--source is required/],
		[test, 'has no scheme', (url) => [`--source=${new URL(url).host}`], /must be http:\/\/HOST:PORT/],
		[test, 'names the cluster itself', () => [`--source=${state.quorate.endpoint}`], /names this cluster itself/],
		[fullTest, 'has a path', (url) => [`--source=${url}/v3`], /must be http:\/\/HOST:PORT/],
		[fullTest, 'has a password', (url) => [`--source=${url.replace('//', '//root:secret@')}`], /must not contain a user or password/],
		[test, 'has a password, but no scheme', (url) => [`--source=root:secret@${new URL(url).host}`], /must not contain a user or password/],
		[fullTest, 'is followed by an argument', (url) => [`--source=${url}`, 'secret'], /^Error: this command takes no arguments, but has 1$/m],
		[fullTest, 'has --source-password alone', (url) => [`--source=${url}`, '--source-password=secret'], /needs --source-user/],
		[fullTest, 'repeats a URL', (url) => [`--source=${url},${url}`], /all different/],
		[
			fullTest,
			'has the wrong scheme',
			(url) => [`--source=${url.replace('http:', 'https:')}`],
			/cannot use etcd at https:.*TLS may need --source-cacert/,
		],
		[fullTest, 'names two clusters', (url) => [`--source=${url},${state.quorate.endpoint}`], /members of different clusters/],
	];
	for (const [define, what, flagsOf, message] of cases) {
		define(`migration: start is refused if --source ${what}`, () => assertFails(state.pair, ['start', ...flagsOf(state.etcd.endpoint)], message));
	}
}

function testAbort(state) {
	test('migration: abort leaves etcd with the same hash and members, without an alarm, and writable', async () => {
		const { pair, etcd } = state;
		const describeEtcd = async () => ({
			hash: await hashOf(etcd),
			members: (await etcd.call('Cluster/MemberList')).members,
			alarms: (await etcd.call('Maintenance/Alarm')).alarms,
		});
		const revision = await etcd.put('/kept', 'before the start');
		const original = await describeEtcd();
		await pair.start();
		await awaitReady(pair);
		await pair.must('abort');
		assert.deepEqual(await describeEtcd(), original);
		assert.equal(await etcd.put('/later', 'after the abort'), revision + 1);
	});

	test('migration: an aborted cluster serves no keys', async () => {
		await assert.rejects(state.quorate.call('KV/Range', { key: '/kept', serializable: true }), /no current copy/);
	});

	test('migration: an aborted cluster saves no snapshot of its outdated copy', async () => {
		const { stderr } = await quorateCtl(state.quorate.endpoint, ['snapshot', 'save', join(makeTempDirectory('aborted'), 'b.db')]);
		assert.match(stderr, /no current copy/);
	});

	test('migration: an aborted cluster is ready for commands, but not healthy', async () => {
		const statusOf = async (path) => (await fetch(`${state.quorate.endpoint}${path}`)).status;
		assert.deepEqual([await statusOf('/readyz'), await statusOf('/health')], [200, 503]);
	});

	test('migration: start resumes an aborted migration', async () => {
		await state.pair.start();
		assert.deepEqual(await state.quorate.all(), await state.etcd.all());
	});
}

function testCompaction(state) {
	test('migration: after etcd has compacted past the follower, the keys are equal again', async () => {
		const { pair, etcd, quorate } = state;
		for (const key of ['/deleted', '/overwritten', '/recreated', '/deleted-at-compaction']) {
			state.lastSeen = await etcd.put(key, 'old');
		}
		await quorate.all();
		// Without a new connection, the follower would get the events that the relay has held back.
		pair.relays[0].cut();
		await pair.etcd[0].kill();
		await pair.etcd[0].start();
		await eventually(() => etcd.all(), { what: 'etcd to restart' });
		await etcd.call('KV/DeleteRange', { key: '/deleted' });
		await etcd.call('KV/DeleteRange', { key: '/recreated' });
		for (const key of ['/overwritten', '/overwritten', '/recreated', '/created']) {
			await etcd.put(key, 'new');
		}
		state.compacted = (await etcd.call('KV/DeleteRange', { key: '/deleted-at-compaction' })).header.revision;
		await etcd.put('/after-compaction', 'new');
		await etcd.call('KV/Compact', { revision: state.compacted, physical: true });
		pair.relays[0].heal();
		assert.deepEqual(await eventually(() => quorate.all(), { what: 'quorate to serve keys' }), await etcd.all());
		assert.deepEqual(await quorate.all(state.compacted), await etcd.all(state.compacted));
	});

	test('migration: after etcd has compacted past the follower, the counts are equal', async () => {
		const count = async (caller) => (await caller.call('KV/Range', { ...ALL_KEYS, count_only: true })).count;
		assert.equal(await count(state.quorate), await count(state.etcd));
	});

	test('migration: after etcd has compacted past the follower, the hashes are equal', async () => {
		assert.deepEqual(await hashOf(state.quorate), await hashOf(state.etcd));
		await awaitReady(state.pair);
	});

	test('migration: a watcher that resumes in the compacted revisions is told so', async () => {
		const responses = [];
		const watch = await state.quorate.watch({ ...ALL_KEYS, start_revision: state.lastSeen + 1 }, (response) => responses.push(response));
		const first = await eventually(() => responses.find(({ canceled, events }) => canceled || events.length > 0) ?? null, { what: 'a response' });
		watch.close();
		assert.deepEqual([first.compact_revision, first.events], [state.compacted, []]);
	});
}

/** Restores a copy of etcd's data directory that lacks the key /lost, and makes `writes` new revisions before quorate can reach etcd again. */
async function restoreOlderBackup(pair: MigrationPair, writes: number): Promise<void> {
	const [member] = pair.etcd;
	const backup = `${member.dataDir}.backup`;
	await member.kill();
	cpSync(member.dataDir, backup, { recursive: true });
	await member.start();
	await pair.caller(member).put('/lost', 'not in the backup');
	await eventually(() => pair.caller(pair.quorate[0]).get('/lost'), { what: 'quorate to follow' });
	pair.relays[0].cut();
	await member.kill();
	rmSync(member.dataDir, { recursive: true });
	renameSync(backup, member.dataDir);
	await member.start();
	for (let i = 0; i < writes; i++) {
		await pair.caller(member).put(`/restored/${i}`, '');
	}
	pair.relays[0].heal();
}

async function assertRestoreIsReported(pair: MigrationPair): Promise<void> {
	const quorate = pair.caller(pair.quorate[0]);
	await assert.rejects(quorate.get('/lost'));
	await pair.awaitStatus('the failure', ({ phase }) => phase === 'failed');
	await assertFails(pair, ['status'], /was etcd restored from a backup\?/);
	await assert.rejects(quorate.call('KV/Range', { key: '/lost', serializable: true }), /no current copy/);
}

function testRestore(state) {
	test('migration: if etcd is restored from an older backup, the migration fails and serves no keys', async () => {
		await restoreOlderBackup(state.pair, 0);
		await assertRestoreIsReported(state.pair);
	});
}

function testRefusals(version: string) {
	fullTest(`migration from etcd ${version}: a cluster that has keys refuses to start`, () =>
		withPair({ ...SMALL, version }, async (pair) => {
			await pair.caller(pair.quorate[0]).put('/own', '');
			await assertFails(pair, ['start', ...pair.sourceFlags], /must be new and empty, but it is at revision 2/);
		}),
	);

	if (hasV2Api(version)) {
		test(`migration from etcd ${version}: v2 keys refuse the start, unless --discard-v2 is given`, () =>
			withPair({ ...SMALL, version, etcdFlags: { ...SMALL.etcdFlags, 'enable-v2': 'true' } }, async (pair) => {
				assert.equal((await fetch(`${pair.etcd[0].clientUrl}/v2/keys/old?value=1`, { method: 'PUT' })).status, 201);
				await assertFails(pair, ['start', ...pair.sourceFlags], /etcd has v2 keys.*--discard-v2/);
				await pair.must('start', ...pair.sourceFlags, '--discard-v2');
				await awaitReady(pair);
			}));
	}

	for (const writes of [1, 3]) {
		fullTest(`migration from etcd ${version}: a restore is detected although etcd has since made ${writes} other revisions`, () =>
			withPair({ ...SMALL, version, hasRelays: true }, async (pair) => {
				await pair.start();
				await restoreOlderBackup(pair, writes);
				await assertRestoreIsReported(pair);
			}),
		);
	}
}

function testSharedJwt(version: string) {
	test(`migration from etcd ${version}: a JWT of etcd can write through quorate if both have the same key`, () => {
		const keyFile = join(makeTempDirectory('jwt'), 'key');
		writeFileSync(keyFile, 'a shared secret of at least 32 bytes');
		const flags = { 'auth-token': `jwt,priv-key=${keyFile},sign-method=HS256` };
		return withPair({ version, count: 1, flags, etcdFlags: flags }, async (pair) => {
			await pair.start();
			const { token } = await pair.caller(pair.etcd[0], null).call('Auth/Authenticate', APP);
			const { cert, key } = pair.files;
			const access = [`--cacert=${pair.pki.ca}`, `--cert=${cert}`, `--key=${key}`, `--auth-jwt-token=${token}`];
			const { stderr } = await quorateCtl(pair.quorate[0].clientUrl, [...access, 'put', '/app/jwt', 'written']);
			assert.deepEqual([stderr, (await pair.caller(pair.etcd[0]).all()).kvs.map((kv) => kv.value)], ['', ['written']]);
		});
	});
}

async function alterQuorate(_: MigrationPair, member: Member): Promise<void> {
	await member.stop();
	alterValue(member.dataDir, '/planted', ALTERED);
}

async function alterEtcd(pair: MigrationPair, member: Member): Promise<void> {
	// Defragmentation commits the pending batch to the bbolt file.
	await pair.caller(member).call('Maintenance/Defragment');
	await member.kill();
	const file = join(member.dataDir, 'member', 'snap', 'db');
	const content = readFileSync(file, 'latin1');
	assert.ok(content.includes(ORIGINAL));
	writeFileSync(file, content.replaceAll(ORIGINAL, ALTERED), 'latin1');
}

async function assertDifferenceBlocks(pair: MigrationPair, side: 'etcd' | 'quorate'): Promise<void> {
	await pair.caller(pair.etcd[0]).put('/planted', ORIGINAL);
	// The follower itself checks the last revision when it reconnects. Only the hashes cover older ones.
	await pair.caller(pair.etcd[0]).put('/newer', '');
	await pair.start();
	await awaitReady(pair);
	const leader = await pair.leaderOf(pair[side]);
	const member = pair[side].find((each) => each !== leader) ?? leader;
	await pair.caller(member).get('/planted');
	await (side === 'etcd' ? alterEtcd : alterQuorate)(pair, member);
	await member.start();
	await pair.awaitStatus('the difference', ({ blockers }) => /differs/.test(blockers.join()), 180_000);
	const name = side === 'etcd' ? `etcd at ${member.clientUrl}` : member === leader ? 'the leader of this cluster' : `the member ${member.name}`;
	await assertFails(pair, ['status'], new RegExp(`the data differs at revision 3: .*${name} has`));
	await assertFails(pair, ['cutover'], /etcd is still the store: .*the data differs/);
	assert.equal(await pair.caller(pair.etcd[0]).put('/still-writable', ''), 4);
}

function testDifferences(version: string) {
	for (const side of ['etcd', 'quorate'] as const) {
		test(`migration from etcd ${version}: a difference in ${side} is reported and blocks the cutover`, () =>
			withPair({ ...SMALL, version }, (pair) => assertDifferenceBlocks(pair, side)));

		fullTest(`migration from etcd ${version}: a difference in one follower of ${side} is reported and blocks the cutover`, () =>
			withPair({ version }, (pair) => assertDifferenceBlocks(pair, side)),
		);
	}
}
