/**
 * Tests the `quorate ctl` commands that etcdctl lacks. Each runs as a process against a real member, and against a real etcd where etcd supports it.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { makeTempDirectory, trackChild } from '../../support/cleanup.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { ctlCommand, quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startEtcd, startMember } from '../../support/members/member.ts';
import { cleanEnvironment, type RunOptions } from '../../support/processes/run.ts';

let member: Member;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4' } });
});

after(async () => {
	member.client.close();
	await member.stop();
});

/** Returns the command's stdout. If the command fails, the test fails with its stderr. */
async function ctl(args: readonly string[], options: RunOptions = {}): Promise<string> {
	const { code, stdout, stderr } = await quorateCtl(member.clientUrl, args, options);
	assert.equal(code, 0, `${args.join(' ')}: ${stderr}`);
	return stdout;
}

function linesOf<Line>(text: string): readonly Line[] {
	return text
		.trim()
		.split('\n')
		.map((line) => JSON.parse(line) as Line);
}

/** Returns an environment whose editor runs the shell `script`, with the file in $1. */
function editorOf(script: string): { readonly EDITOR: string } {
	const path = join(makeTempDirectory('editor'), 'editor');
	writeFileSync(path, `#!/bin/sh\n${script}\n`);
	chmodSync(path, 0o755);
	return { EDITOR: path };
}

test('cluster: ctl: du adds up keys and values by folder, at one revision', async () => {
	await member.client.put('/du/a/1', '12345');
	const revision = await member.client.put('/du/b', '123');
	await member.client.put('/du/later', '');
	const whole = JSON.parse(await ctl(['du', '/du/', '--rev', String(revision), '--json']));
	assert.deepEqual([whole.revision, whole.keys, whole.bytes], [revision, 2, '/du/a/1'.length + 5 + '/du/b'.length + 3]);
	assert.deepEqual(
		whole.rows.map(({ prefix, keys }: { prefix: string; keys: number }) => [prefix, keys]),
		[
			['/du/a/', 1],
			['/du/b', 1],
		],
	);
});

test('cluster: ctl: diff reports what was added, removed and changed between two revisions', async () => {
	await member.client.put('/diff/removed', 'r');
	await member.client.put('/diff/same', 's');
	const from = await member.client.put('/diff/changed', 'before');
	await member.client.put('/diff/changed', 'after');
	await member.client.put('/diff/added', 'a');
	await member.client.delete('/diff/removed');
	assert.deepEqual(linesOf(await ctl(['diff', '--from', String(from), '/diff/', '--json'])), [
		{ change: 'added', key: '/diff/added', before: null, after: 'a' },
		{ change: 'changed', key: '/diff/changed', before: 'before', after: 'after' },
		{ change: 'removed', key: '/diff/removed', before: 'r', after: null },
	]);
});

test('cluster: ctl: tail resumes after a member restart, and prints each change once', async () => {
	const from = await member.client.put('/tail/1', 'one');
	const { command, args } = ctlCommand(['tail', '/tail/', '--from', String(from), '--count', '3', '--json']);
	const child = spawn(command, args, { env: cleanEnvironment({ ETCDCTL_ENDPOINTS: member.clientUrl }), stdio: ['ignore', 'pipe', 'inherit'] });
	trackChild(child);
	const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
	const next = async (): Promise<readonly unknown[]> => {
		const { key, value, before: previous } = JSON.parse((await lines.next()).value ?? 'null');
		return [key, value, previous];
	};
	assert.deepEqual(await next(), ['/tail/1', 'one', null]);
	await member.stop();
	await member.start();
	await member.client.put('/tail/1', 'two');
	await member.client.put('/tail/2', 'three');
	assert.deepEqual(await next(), ['/tail/1', 'two', 'one']);
	assert.deepEqual(await next(), ['/tail/2', 'three', null]);
	assert.equal((await lines.next()).done, true);
});

test('cluster: ctl: edit saves the edited text, without the trailing newline that the editor adds', async () => {
	await member.client.put('/edit/color', 'blue');
	await ctl(['edit', '/edit/color'], { env: editorOf('echo green > "$1"') });
	assert.equal(await member.client.get('/edit/color'), 'green');
});

test('cluster: ctl: edit does not overwrite a concurrent write, and keeps the edited text', async () => {
	await member.client.put('/edit/shared', 'first');
	const env = editorOf('echo mine > "$1"; ETCDCTL_API=3 etcdctl put /edit/shared theirs >/dev/null');
	const { code, stderr } = await quorateCtl(member.clientUrl, ['edit', '/edit/shared'], { env: { ...env, TMPDIR: makeTempDirectory('edit') } });
	assert.equal(code, 1);
	assert.equal(await member.client.get('/edit/shared'), 'theirs');
	const [, path = ''] = /Your text is in (.*)$/m.exec(stderr) ?? [];
	assert.ok(existsSync(path), stderr);
	assert.equal(readFileSync(path, 'utf8'), 'mine\n');
});

test('cluster: ctl: top shows the leader, and explain shows the stages of a write', async () => {
	await member.client.put('/slow/key', 'v');
	const [top] = linesOf<{ leader: string; members: readonly { role: string }[] }>(await ctl(['top', '--json']));
	assert.deepEqual([top?.leader, top?.members.map(({ role }) => role)], ['m1', ['leader']]);
	const { requests } = JSON.parse(await ctl(['explain', '/slow/', '--json']));
	assert.deepEqual([requests[0].key, Object.keys(requests[0].stages)], ['/slow/key', ['queue', 'flush', 'quorum', 'apply', 'answer']]);
	assert.match(await ctl(['top']), /LONGEST STAGE.* (queue|fsync|quorum|apply|response) \d+ %/s);
});

test("cluster: ctl: top names each member's busiest thread", async () => {
	assert.match(await ctl(['top']), /BUSIEST THREAD\nm1 .* (actors|raft|log|store|peer|(api|watch)\/\d) \d+ %/);
});

test('cluster: ctl: bash completion lists the keys under a prefix', async () => {
	await member.client.put('/complete/a/1', '');
	await member.client.put('/complete/b', '');
	// Completion has a short timeout and offers nothing when it expires, so retry on a busy machine.
	const offered = await eventually(async () => (await ctl(['__complete', 'quorate ctl get /complete/'])) || null, { what: 'keys' });
	assert.equal(offered, '/complete/a/\t\n/complete/b\t\n');
});

test('cluster: ctl: du works against etcd, and top explains that etcd does not expose its data', async () => {
	const etcd = await startEtcd();
	try {
		await mustEtcdctl([etcd.clientUrl], ['put', '/a/1', 'x']);
		const { stdout } = await quorateCtl(etcd.clientUrl, ['du', '--json']);
		assert.equal(JSON.parse(stdout).keys, 1);
		const { code, stderr } = await quorateCtl(etcd.clientUrl, ['top']);
		assert.deepEqual([code, /etcd does not expose this data/.test(stderr)], [1, true], stderr);
	} finally {
		etcd.client.close();
		await etcd.stop();
	}
});

/** Must run last, because it enables auth. */
test('cluster: ctl: a user sees changes to their own keys, but not the requests of other users', async () => {
	const users = new AuthClient(member.clientUrl);
	await users.addOwner('app', 'a', '/app/');
	await users.enable('r');
	assert.equal((await users.put('/app/x', await users.login('app', 'a'))).message, '');
	users.close();
	const run = (line: string) => quorateCtl(member.clientUrl, line.split(' '));
	// This user may not read the history of all keys, so diff compares the two states.
	assert.match((await run('--user app:a diff /app/ --from -1')).stdout, /^\+ \/app\/x {2}v\n1 added/);
	const refusals = await Promise.all([run('--user app:a tail /other/'), run('--user app:a explain'), run('top'), run('--user root:r explain')]);
	assert.deepEqual(
		refusals.map(({ code, stderr }) => [code, /permission denied|pass --user/.exec(stderr)?.[0]]),
		[
			[1, 'permission denied'],
			[1, 'permission denied'],
			[1, 'pass --user'],
			[0, undefined],
		],
	);
});
