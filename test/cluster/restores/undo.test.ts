/** `quorate restore` from the store's history: the plan, the flags, conflicts, leases, the command that undoes it, and the lines of `tail`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { INVITATIONS } from '../../../src/base/invitations.ts';
import { makeTempDirectory, trackChild } from '../../support/cleanup.ts';
import { LeaseClient } from '../../support/clients/lease-client.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, quorateCommand, startMember } from '../../support/members/member.ts';
import { startProxy } from '../../support/members/proxies.ts';
import { cleanEnvironment } from '../../support/processes/run.ts';
import { contentOf, deletePrefix, type Environment, environmentOf, fail, fill, printed, succeed } from './undo-driver.ts';

let member: Member;
let env: Environment;

before(async () => {
	member = await startMember();
	env = environmentOf(member.clientUrl);
});

after(async () => {
	member.client.close();
	await member.kill();
});

/** Leaves keys 0 and 1 missing, key 2 changed and one new key. Returns the revision before these changes. */
async function makeMistakes(prefix: string): Promise<number> {
	const revision = await fill(member.client, prefix, 3);
	await deletePrefix(member.client, prefix);
	await member.client.put(`${prefix}2`, 'later');
	await member.client.put(`${prefix}new`, 'later');
	return revision;
}

const valuesOf = async (prefix: string): Promise<readonly string[]> => [...(await contentOf(member.client, prefix)).values()];

test('restore: by default, it recreates the missing keys, and lists and keeps the later changes', async () => {
	const output = await succeed(`quorate restore --prefix /default/ --at-revision ${await makeMistakes('/default/')}`, { env, input: 'y\n' });
	assert.match(output, /create {2}\+ \/default\/0 {2}value 0\n/);
	assert.match(output, /skip \(changed since\) {2}~ \/default\/2 {2}later → value 2\n {2}skip \(created since\) {2}- \/default\/new/);
	assert.match(output, /Plan: 2 to create, 0 to change, 0 to delete/);
	assert.deepEqual(await valuesOf('/default/'), ['value 0', 'value 1', 'later', 'later']);
});

test('restore: a dry run and an unconfirmed plan write nothing', async () => {
	const line = `quorate restore --prefix /dry/ --at-revision ${await makeMistakes('/dry/')}`;
	const { revision } = await member.client.status();
	assert.match(await succeed(`${line} --dry-run --yes`, { env }), /Nothing was written/);
	assert.match(await fail(line, { env }), /not confirmed. In a script, use --yes/);
	assert.equal((await member.client.status()).revision, revision);
});

test('restore: the printed command undoes it, and keeps what other clients have changed since', async () => {
	const prefix = "/it's $HOME\n/";
	const revision = await makeMistakes(prefix);
	const output = await succeed(`quorate restore --prefix "$P" --at-revision ${revision} --overwrite --delete --yes`, { env: { ...env, P: prefix } });
	assert.deepEqual(await valuesOf(prefix), ['value 0', 'value 1', 'value 2']);
	await member.client.put(`${prefix}1`, 'newest');
	await succeed(printed(output, 'To undo this'), { env, input: 'y\n' });
	assert.deepEqual(await valuesOf(prefix), ['newest', 'later', 'later']);
});

test('restore: a key that changes, or whose lease ends, after the plan was shown is a conflict, and the others are written', async (t) => {
	const leases = new LeaseClient(member.clientUrl);
	t.after(() => leases.close());
	for (const [name, id] of Object.entries({ alive: -(2n ** 62n) - 1n, ended: 2n, ending: 3n })) {
		await leases.put(`/race/${name}`, (await leases.grant(id, 600)).id);
	}
	const revision = await fill(member.client, '/race/', 2);
	await deletePrefix(member.client, '/race/');
	await leases.revoke(2n);
	const { command, args } = quorateCommand(['restore', '--prefix', '/race/', `--at-revision=${revision}`], 'launcher');
	const child = spawn(command, args, { env: cleanEnvironment(env) });
	trackChild(child);
	let output = '';
	child.stdout.on('data', (text) => (output += text));
	await eventually(() => output.includes('Proceed?'), { what: 'the question' });
	await member.client.put('/race/0', 'later');
	await leases.revoke(3n);
	child.stdin.end('y\n');
	assert.deepEqual(await once(child, 'close'), [1, null]);
	assert.match(output, /skip \(lease ended\) {2}\+ \/race\/ended[\s\S]*conflict {2}\/race\/0: .*\n {2}conflict {2}\/race\/ending: .*lease not found/);
	assert.deepEqual(await valuesOf('/race/'), ['later', 'value 1', `v with lease ${-(2n ** 62n) - 1n}`]);
});

test("restore: at a tenant's limit, it reports how far it got, and finishes once the limit is raised", async () => {
	const { client } = member;
	const revision = await fill(client, '/tenant/', 300);
	await deletePrefix(client, '/tenant/');
	await succeed('quorate tenant set team --prefix /tenant/ --max-keys 200', { env });
	const error = await fail(`quorate restore --prefix /tenant/ --at-revision ${revision} --yes`, { env });
	assert.match(error, /stopped after 127 of 300 keys: .*tenant/);
	await succeed('quorate tenant set team --max-keys 300', { env });
	await succeed(printed(error, 'To finish it'), { env });
	assert.deepEqual(await contentOf(client, '/tenant/'), await contentOf(client, '/tenant/', revision));
});

test('restore: it neither revives a used join token nor deletes an unused one', async () => {
	const revision = await member.client.put(`${INVITATIONS}used`, 'invitation');
	await deletePrefix(member.client, INVITATIONS);
	await member.client.put(`${INVITATIONS}unused`, 'invitation');
	await succeed(`quorate restore --prefix / --at-revision ${revision} --delete --yes`, { env });
	assert.deepEqual([...(await contentOf(member.client, INVITATIONS)).keys()], [`${INVITATIONS}unused`]);
});

test('restore: it does not write the keys of a backup target through a proxy, which may have a namespace', async (t) => {
	for (const flags of [{}, { 'advertise-client-url': '' }]) {
		const proxy = await startProxy({ endpoints: [member.clientUrl], flags: { namespace: '/team', ...flags } });
		t.after(() => proxy.kill());
		const line = `quorate restore --prefix / --at 1s --yes --backup-target ${makeTempDirectory('backups')}`;
		assert.match(await fail(line, { env: environmentOf(proxy.clientUrl) }), /is a gRPC proxy, whose --namespace/);
	}
});

test('tail: a large deletion takes one line, with the command that undoes it', async () => {
	const revision = await fill(member.client, '/tail/key', 300);
	const content = await contentOf(member.client, '/tail/');
	await deletePrefix(member.client, '/tail/');
	const output = await succeed(`quorate ctl tail --from ${revision + 1} --count 1 /tail/`, { env });
	const undo = `quorate restore --prefix /tail/key --at-revision ${revision} --only-revisions ${revision + 1}`;
	assert.equal(output, `${revision + 1}  - 300 keys deleted. To undo this: ${undo}\n`);
	await succeed(`${printed(output, 'To undo this')} --yes`, { env });
	assert.deepEqual(await contentOf(member.client, '/tail/'), content);
});

test('tail: the command that undoes a deletion does not recreate a key that was deleted later', async () => {
	const revision = await fill(member.client, '/jobs/', 6);
	await member.client.delete('/jobs/0', { rangeEnd: '/jobs/5' });
	await member.client.delete('/jobs/5');
	await succeed(`${printed(await succeed(`quorate ctl tail --from ${revision + 1} --count 1 /jobs/`, { env }), 'To undo this')} --yes`, { env });
	assert.equal((await valuesOf('/jobs/')).length, 5);
});

test('restore: the undo of a restore that deleted nothing recreates no key', async () => {
	const revision = await makeMistakes('/kept/');
	const output = await succeed(`quorate restore --prefix /kept/ --at-revision ${revision} --yes`, { env });
	await member.client.delete('/kept/new');
	// This range stands for a restore that was still running during the deletion.
	const undo = printed(output, 'To undo this').replace(/(--only-revisions \d+-)(\d+)/, (_, lead, last) => `${lead}${Number(last) + 1}`);
	await succeed(`${undo} --yes`, { env });
	assert.deepEqual(await valuesOf('/kept/'), ['later']);
});

test('restore: if it cannot find the state, it names the cause and the revisions that the history has', async () => {
	const revision = await fill(member.client, '/gone/', 1);
	await member.client.compact(revision);
	const causes = { '--at 10m': /has no --backup-target/, '--at-revision 1': /has been compacted/, '--at-revision 3000000000000': /in the future/ };
	for (const [flag, cause] of Object.entries(causes)) {
		const error = await fail(`quorate restore --prefix /gone/ ${flag}`, { env });
		assert.match(error, cause);
		assert.ok(error.includes(`has the revisions ${revision} to ${revision}`), error);
	}
});

test('restore: the key of a released lock is not recreated, although its lease is alive', async (t) => {
	const leases = new LeaseClient(member.clientUrl);
	t.after(() => leases.close());
	const { id } = await leases.grant(0xabcn, 600);
	await leases.put('/locked/lock/abc', id);
	await leases.put('/locked/service', id);
	const revision = await member.client.put('/elsewhere', 'v');
	await deletePrefix(member.client, '/locked/');
	const output = await succeed(`quorate restore --prefix /locked/ --at-revision ${revision} --yes`, { env });
	assert.match(output, /skip \(lock\) {2}\+ \/locked\/lock\/abc[\s\S]*Restored 1 of 1 keys/);
});

test('restore: --delete leaves the key of a lock that was acquired since', async (t) => {
	const leases = new LeaseClient(member.clientUrl);
	t.after(() => leases.close());
	const revision = await member.client.put('/held/config', 'v');
	await leases.put('/held/lock/abd', (await leases.grant(0xabdn, 600)).id);
	const output = await succeed(`quorate restore --prefix /held/ --at-revision ${revision} --delete --yes`, { env });
	assert.match(output, /skip \(lock\) {2}- \/held\/lock\/abd[\s\S]*Nothing was written/);
});

test('restore: a key that is named after its lease is restored by its name', async (t) => {
	const leases = new LeaseClient(member.clientUrl);
	t.after(() => leases.close());
	await leases.put('/named/abe', (await leases.grant(0xaben, 600)).id);
	const revision = await member.client.put('/elsewhere', 'v');
	await deletePrefix(member.client, '/named/');
	assert.match(await succeed(`quorate restore /named/abe --at-revision ${revision} --yes`, { env }), /Restored 1 of 1 keys/);
});

test('restore: tail counts back only as far as the history goes', async () => {
	await member.client.compact(await member.client.put('/recent/key', 'kept'));
	assert.match(await succeed('quorate ctl tail --from -1000 --count 1 /recent/', { env }), /\/recent\/key/);
});
