/** For each refusal that a trial can see, Debian's etcd provokes it, and the trial names it first. Healthy setups have no blocker. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { textOf } from '../../src/cli/trial/report.ts';
import { findSlotCollision } from '../../src/storage/etcd/wal/slots.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { EtcdCaller } from '../support/clients/etcd-caller.ts';
import { mustEtcdctl } from '../support/clients/etcdctl.ts';
import { startEtcdCluster } from '../support/from-etcd/etcd-cluster.ts';
import { makeEtcdFolder } from '../support/from-etcd/etcd-folder.ts';
import { LAUNCH_FILES } from '../support/from-etcd/launch-files.ts';
import { runTrial } from '../support/from-etcd/trial-command.ts';
import { quorateCommand, startMember } from '../support/members/member.ts';
import { DEAD_URL } from '../support/network/dead-urls.ts';
import { run } from '../support/processes/run.ts';

async function startSource(t, { count = 1, ...options } = {}) {
	const cluster = await startEtcdCluster(count, options);
	const etcd = cluster.first();
	const caller = new EtcdCaller(etcd.clientUrl, null);
	t.after(() => {
		caller.close();
		return cluster.end();
	});
	await caller.put('a', 'b');
	return { etcd, caller };
}

async function reportOf({ clientUrl }, exitCode: number, more: readonly string[] = []) {
	return (await runTrial(exitCode, [`--source=${clientUrl}`, '--duration=1s', '--json', ...more])).report;
}

async function putV2({ clientUrl }, path: string, body = ''): Promise<void> {
	assert.ok((await fetch(`${clientUrl}/v2/${path}`, { method: 'PUT', body })).ok);
}

const TAKEOVER = {
	'v2 authentication enabled': async ({ etcd }) => {
		await putV2(etcd, 'keys/old?value=1');
		await putV2(etcd, 'auth/users/root', '{"user":"root","password":"secret"}');
		await putV2(etcd, 'auth/enable');
	},
	// About 300 random IDs contain a collision.
	'the same internal slot number': async ({ caller }) => {
		const ids = [];
		while (findSlotCollision(ids) === null) {
			const { member } = await caller.call('Cluster/MemberAdd', { peerURLs: [DEAD_URL, `unix://absent:${ids.length}`], isLearner: true });
			await caller.call('Cluster/MemberRemove', { ID: member.ID });
			ids.push(BigInt(member.ID).toString(16));
		}
	},
	'unknown alarm type': ({ caller }) => caller.call('Maintenance/Alarm', { action: 1, memberID: 1, alarm: 7 }),
};

for (const [refusal, provoke] of Object.entries(TAKEOVER)) {
	test(`trial: the takeover's refusal is the first blocker: ${refusal}`, async (t) => {
		const source = await startSource(t);
		await provoke(source);
		assert.match((await reportOf(source.etcd, 3)).blockers[0], new RegExp(`^for a takeover: .*${refusal}`));
		source.caller.close();
		await source.etcd.stop();
		const { command, args } = quorateCommand(source.etcd.spec.args);
		assert.match((await run(command, args)).stderr, new RegExp(refusal));
	});
}

test('trial: a storage version that no etcd has yet is the first blocker', async () => {
	const directory = makeTempDirectory('future');
	makeEtcdFolder(directory, { rows: [], index: 1, keys: ['a'], records: { meta: { storageVersion: '3.8.0' } } });
	const file = join(directory, 'member/snap/db');
	appendFileSync(file, createHash('sha256').update(readFileSync(file)).digest());
	assert.match((await runTrial(3, [file, '--json'])).report.blockers[0], /^for a takeover: .*unsupported storage version 3\.8/);
});

const MIGRATION = {
	'etcd has v2 keys': { provoke: ({ etcd }) => putV2(etcd, 'keys/old?value=1') },
	'within 16 MiB of its quota': { flags: { 'quota-backend-bytes': '10000000' } },
	NOSPACE: { provoke: ({ caller }) => caller.call('Maintenance/Alarm', { action: 1, memberID: 1, alarm: 1 }) },
	CORRUPT: { provoke: ({ caller }) => caller.call('Maintenance/Alarm', { action: 1, memberID: 1, alarm: 2 }) },
	"the fence turns off etcd's authorization": {
		provoke: async ({ etcd }) => {
			await mustEtcdctl([etcd.clientUrl], ['user', 'add', 'root:secret']);
			await mustEtcdctl([etcd.clientUrl], ['auth', 'enable']);
		},
		args: ['--source-user=root:secret'],
	},
};

for (const [refusal, { flags, provoke, args }] of Object.entries(MIGRATION)) {
	test(`trial: the live migration's refusal is the first blocker: ${refusal}`, async (t) => {
		const source = await startSource(t, { flags });
		await provoke?.(source);
		assert.match((await reportOf(source.etcd, 3, args)).blockers[0], new RegExp(refusal));
	});
}

test('trial: what would delay a cutover is named: a watching client, and a member that --source omits', async (t) => {
	const { etcd } = await startSource(t, { count: 2 });
	const watch = await fetch(`${etcd.clientUrl}/v3/watch`, { method: 'POST', body: '{"create_request":{"key":"YQ=="}}' });
	const { warnings, unchecked } = await reportOf(etcd, 0);
	await watch.body.cancel();
	assert.match([...warnings, ...unchecked].join(), /open streams: 1\).*member m2, which a live migration must reach/);
});

for (const refuses of [true, false]) {
	test(`trial: a proxy that ${refuses ? 'refuses the upgrade is a blocker' : 'drops the upgrade is not checked'}`, async (t) => {
		const { etcd, caller } = await startSource(t);
		const version = await (await fetch(`${etcd.peerUrl}/version`)).text();
		const proxy = createServer(({ url, headers }, response) => {
			const status = refuses && 'upgrade' in headers ? 403 : 200;
			response.writeHead(url === '/version' ? status : 503, { server: 'proxy' }).end(version);
		}).listen(0, '127.0.0.1');
		t.after(() => proxy.close());
		await once(proxy, 'listening');
		await caller.call('Cluster/MemberAdd', { peerURLs: [`http://127.0.0.1:${proxy.address().port}`], isLearner: true });
		const { blockers, unchecked } = await reportOf(etcd, refuses ? 3 : 0);
		assert.match(refuses ? blockers[0] : unchecked.join(), refuses ? /refuses the HTTP upgrade.*status 403/ : /may drop the Upgrade header/);
	});
}

for (const [name, { text }] of Object.entries(LAUNCH_FILES)) {
	test(`trial: ${name}'s file has no blocker on a machine without the member's files`, async (t) => {
		const file = join(makeTempDirectory('launch'), 'etcd');
		writeFileSync(file, text);
		const report = await reportOf((await startSource(t)).etcd, 0, ['--', '--config-file', file]);
		assert.match(textOf(report), /^Configuration .*was read as/m);
		assert.doesNotMatch(report.unchecked.join(), /etcd's configuration|HTTP upgrade/);
	});
}

test('trial: an idle etcd would gain nothing, and the next step names a page that exists', async (t) => {
	const report = await reportOf((await startSource(t)).etcd, 0);
	assert.equal(report.gain, 'none');
	assert.match(textOf(report), /would gain nothing.*WAL fsync +mean \d.*Backend commit p99 \d/s);
	assert.ok(existsSync(/ (\/.+\.md)/.exec(report.nextStep)[1]));
});

test('trial: without the v2 API, v2 authentication is not checked', async (t) => {
	assert.match((await reportOf((await startSource(t, { hasV2: false })).etcd, 0)).unchecked.join(), /whether v2 authentication/);
});

test('trial: a source that runs quorate is not called etcd', async (t) => {
	const member = await startMember();
	t.after(() => member.stop());
	assert.match((await runTrial(0, [`--source=${member.clientUrl}`, '--duration=1s'])).output, /Source +quorate at.*already runs quorate/s);
});
