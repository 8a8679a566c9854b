/** `quorate restore` from the backup target, on a cluster from `quorate init` with mutual TLS, users and encrypted backups. */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { PLACEMENT_ENVIRONMENT, startMember } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { killAll, type ServerProcess } from '../../support/processes/server-process.ts';
import { LATER_MS } from './log-archive.ts';
import { begin, contentOf, deletePrefix, type Environment, environmentOf, fail, fill, printed, succeed } from './undo-driver.ts';

const root = makeTempDirectory('undo');
const [target, temporary] = [join(root, 'backups'), join(root, 'tmp')];
const pki = (name: string): string => join(root, 'cluster', 'pki', name);
const TARGET_FLAGS = `--backup-target ${target} --backup-key-file ${join(root, 'cluster', 'm1', 'backup.key')}`;

let members: readonly ServerProcess[] = [];
let client: KvClient;
let env: Environment;

before(async () => {
	mkdirSync(target);
	mkdirSync(temporary);
	const [port, peerPort, metricsPort] = await freePorts(3);
	const ports = `--client-port ${port} --peer-port ${peerPort} --metrics-port ${metricsPort}`;
	await succeed(`quorate init m1=127.0.0.1 m2=127.0.0.2 m3=127.0.0.3 --config-dir . --backup-target ${target} ${ports}`, { cwd: root });
	const start = (name: string) =>
		begin(`cd ${join(root, 'cluster', name)}; quorate --config-file quorate.yml`, PLACEMENT_ENVIRONMENT, /ready to serve/);
	members = await Promise.all(['m1', 'm2', 'm3'].map(start));
	const url = `https://127.0.0.1:${port}`;
	env = { ...environmentOf(url), ETCDCTL_CACERT: pki('ca.crt'), ETCDCTL_CERT: pki('root.crt'), ETCDCTL_KEY: pki('root.key'), TMPDIR: temporary };
	client = new KvClient(url, { ca: readFileSync(pki('ca.crt')), cert: readFileSync(pki('root.crt')), key: readFileSync(pki('root.key')) });
	const users = ['user add root --no-password', 'user grant-role root root', 'user add app:secret', 'role add app', 'user grant-role app app'];
	for (const line of [...users, 'role grant-permission app readwrite /app/ --prefix', 'auth enable']) {
		await succeed(`quorate ctl ${line}`, { env });
	}
	await eventually(() => readdirSync(join(target, 'moments')).some((name) => name.includes('.base.')), { what: 'the log archive' });
});

after(async () => {
	client.close();
	await killAll(members);
});

/** Fills the prefix and deletes it. Returns a time and a revision between the two. */
async function deleteByMistake(prefix: string) {
	const revision = await fill(client, prefix, 8);
	const content = await contentOf(client, prefix);
	await delay(2 * LATER_MS);
	const time = new Date().toISOString();
	await deletePrefix(client, prefix);
	return { revision, content, time };
}

async function assertNoTemporaryCopy(): Promise<void> {
	const copies = () => readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((name) => name.includes('quorate-restore-'));
	await eventually(() => copies().length === 0, { what: 'the removal of the temporary copies' });
}

test('restore: one command brings back a deleted and compacted prefix, no other key changes, and no request of another client fails', async () => {
	let isRunning = true;
	const writer = (async () => {
		for (let i = 0; isRunning; i++) {
			await client.put('/busy', String(i), 60_000);
			await delay(50);
			assert.equal(await client.get('/busy', { deadlineMs: 60_000 }), String(i));
		}
	})();
	const { content, time } = await deleteByMistake('/app/cfg/');
	await client.compact(await client.put('/app/other', 'a later write'));
	const other = (await client.range('/app/other')).kvs;
	const output = await succeed(`quorate restore --prefix /app/cfg/ --at ${time}`, { env, input: 'y\n' }).finally(() => (isRunning = false));
	await writer;
	assert.match(output, /from the log archive in [\s\S]*Plan: 8 to create[\s\S]*Restored 8 of 8 keys/);
	assert.deepEqual(await contentOf(client, '/app/cfg/'), content);
	assert.deepEqual((await client.range('/app/other')).kvs, other);
	await assertNoTemporaryCopy();
});

test('restore: after a compaction, the command from tail still leaves a key that was deleted later', async () => {
	await client.put('/app/later/revoked', 'token');
	const revision = await fill(client, '/app/later/k', 8);
	await deletePrefix(client, '/app/later/k');
	await deletePrefix(client, '/app/later/revoked');
	await client.compact(await client.put('/app/other', 'a later write'));
	// This waits until the deletions are archived.
	await succeed('quorate restore --prefix /app/later/ --at 0s', { env });
	const output = await succeed(`quorate restore --prefix /app/later/ --at-revision ${revision} --only-revisions ${revision + 1} --yes`, { env });
	assert.match(output, /skip \(other revision\) {2}\+ \/app\/later\/revoked[\s\S]*Restored 8 of 8 keys/);
});

test('restore: a user of one prefix undoes a mistake from the history, and can read neither the target nor other keys', async () => {
	const { revision, content } = await deleteByMistake('/app/own/');
	const user = { env: { ...env, ETCDCTL_USER: 'app:secret' } };
	assert.match(await fail('quorate restore --prefix /app/own/ --at 5s', user), /root[\s\S]*run: quorate ctl tail \/app\/own\/ --from/);
	assert.match(await fail(`quorate restore --prefix / --at-revision ${revision} --dry-run`, user), /^Error: etcdserver: permission denied/);
	const line = await succeed(`quorate ctl tail /app/own/ --from ${revision + 1} --count 1 --user app:secret`, { env });
	assert.equal(
		printed(line, 'To undo this'),
		`quorate restore --prefix /app/own/ --at-revision ${revision} --only-revisions ${revision + 1} --user=app`,
	);
	await succeed(`${printed(line, 'To undo this')} --password secret --yes`, { env });
	assert.deepEqual(await contentOf(client, '/app/own/'), content);
});

test("restore: an age follows the members' clock, also if this machine reads the target", async () => {
	const clock = fileURLToPath(new URL('../../support/processes/shifted-clock.cjs', import.meta.url));
	const hourAhead = { ...env, NODE_OPTIONS: `--require ${JSON.stringify(clock)}`, CLOCK_LATE_MS: '-3600000' };
	const line = `quorate restore --prefix /app/ --at 1h --dry-run --user app:secret ${TARGET_FLAGS}`;
	const [, time = ''] = /--at=(\S+): this recovery point is not available/.exec(await fail(line, { env: hourAhead })) ?? [];
	assert.ok(Date.parse(time) <= Date.now() - 3_600_000, time);
});

test("restore: the target's credentials replace root, and tail shows root when a deletion was archived", async () => {
	const { revision, content, time } = await deleteByMistake('/app/local/');
	await delay(LATER_MS);
	// This waits until the deletion is archived.
	assert.match(await succeed('quorate restore --prefix /app/local/ --at 0s', { env }), /Plan: 0 to create/);
	const line = await succeed(`quorate ctl tail /app/local/ --from ${revision + 1} --count 1`, { env });
	assert.ok((/8 keys deleted at (\S+)\. /.exec(line)?.[1] ?? '') >= time, line);
	await client.compact(revision + 1);
	await succeed(`quorate restore --prefix /app/local/ --at-revision ${revision} --user app:secret --yes ${TARGET_FLAGS}`, { env });
	assert.deepEqual(await contentOf(client, '/app/local/'), content);
	await assertNoTemporaryCopy();
});

test('restore: a time before the archive is refused with the times that it has', async () => {
	assert.match(await fail('quorate restore --prefix /app/ --at 24h', { env }), /not available: the log archive covers \d{4}-/);
});

test("restore: another cluster's target is refused", async (t) => {
	const other = await startMember();
	t.after(() => other.kill().finally(() => other.client.close()));
	const time = new Date(Date.now() - 15_000).toISOString();
	const options = { env: { ...environmentOf(other.clientUrl), TMPDIR: temporary } };
	const error = await fail(`quorate restore --prefix /app/ --at ${time} --yes ${TARGET_FLAGS}`, options);
	assert.match(error, /belongs to another cluster/);
	await assertNoTemporaryCopy();
});

test('restore: without a log archive, a time is refused with the nearest backup, whose history has the compacted revisions', async (t) => {
	const member = await startMember({ flags: { 'backup-target': makeTempDirectory('backups') } });
	t.after(() => member.kill().finally(() => member.client.close()));
	const options = { env: environmentOf(member.clientUrl) };
	const revision = await fill(member.client, '/app/', 8);
	const content = await contentOf(member.client, '/app/');
	await deletePrefix(member.client, '/app/');
	await succeed('quorate backup now', options);
	await member.client.compact(revision + 1);
	assert.match(
		await fail('quorate restore --prefix /app/ --at 0s', options),
		new RegExp(`no log archive.*nearest backup.* has --at-revision ${revision + 1}`),
	);
	assert.match(await succeed(`quorate restore --prefix /app/ --at-revision ${revision} --yes`, options), /from snapshots\//);
	assert.deepEqual(await contentOf(member.client, '/app/'), content);
});
