/** Tests watches of the client library and `quorate ctl` that resume on a restored cluster, or on an etcd that has compacted away a deletion. */
// Tier: extended
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Client, RestoredError } from '../../../src/clients/library/node.ts';
import { ctlCommand } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startEtcd, startMember } from '../../support/members/member.ts';
import { restoreMember, saveSnapshot } from '../../support/members/restore-member.ts';
import { type Child, startProgram } from '../../support/processes/child-process.ts';

function startCtl(t: TestContext, member: Member, ...ctlArgs: readonly string[]): Child {
	const { command, args } = ctlCommand(['--endpoints', member.clientUrl, '--dial-timeout=60s', '--command-timeout=60s', ...ctlArgs]);
	const child = startProgram(command, args);
	t.after(() => child.process.kill('SIGKILL'));
	return child;
}

function connect(t: TestContext, member: Member): Client {
	const client = new Client({ endpoints: [member.clientUrl], timeoutMs: 60_000 });
	t.after(async () => {
		await client.close();
		member.client.close();
		await member.kill();
	});
	return client;
}

/** Follows the keys under a/. Returns a function that waits until they equal `expected`. */
function startFollowing(client: Client): (expected: string) => Promise<unknown> {
	let state = '';
	void (async () => {
		for await (const { entries } of client.follow({ prefix: 'a/' })) {
			state = [...entries.values()].map(({ key, text }) => `${key}=${text}`).join();
		}
	})().catch((error) => {
		state = String(error);
	});
	return (expected) => eventually(() => state === expected, { what: `follow to have ${expected}` });
}

test('watch: after a restore to an earlier revision, follow reloads, and watch and tail fail', async (t) => {
	const member = await startMember();
	const client = connect(t, member);
	await member.client.put('a/1', 'kept');
	const file = await saveSnapshot(member);
	const followed = startFollowing(client);
	const watch = (await client.watch({ prefix: 'a/' }))[Symbol.asyncIterator]();
	await member.client.put('a/1', 'abandoned');
	const tail = startCtl(t, member, 'tail', '--from=-1', 'a/');
	await Promise.all([watch.next(), followed('a/1=abandoned'), tail.waitForOutput(/abandoned/)]);
	// Pause tail, so that it reconnects only after the cluster has passed its revision again.
	tail.process.kill('SIGSTOP');
	await restoreMember(member, [file]);
	await assert.rejects(watch.next(), RestoredError);
	await followed('a/1=kept');
	await member.client.put('a/1', 'new');
	await member.client.put('b', 'new');
	await followed('a/1=new');
	tail.process.kill('SIGCONT');
	const { code, output } = await tail.ended;
	assert.deepEqual([code, /\nError: the cluster was restored/.test(output)], [1, true], output);
});

test('watch: ctl watch does not resume past a deletion that etcd 3.4 has compacted away', async (t) => {
	const etcd = await startEtcd();
	const client = connect(t, etcd);
	const revision = await etcd.client.put('a/1', 'doomed');
	const watch = startCtl(t, etcd, 'watch', `--rev=${revision}`, 'a/1');
	await watch.waitForOutput(/doomed/);
	watch.process.kill('SIGSTOP');
	await etcd.restart();
	await eventually(() => client.get('a/1'), { what: 'etcd to respond' });
	await client.delete('a/1');
	await client.compact(revision + 1);
	watch.process.kill('SIGCONT');
	await watch.waitForOutput(/required revision has been compacted/);
});
