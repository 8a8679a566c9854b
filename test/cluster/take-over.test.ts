/**
 * Three members of etcd are killed one after the other while clients write, and quorate is started on their data directories: it is the same cluster, and nothing
 * that was acknowledged is lost. One of them has a database that lags far behind its log: what the others had in theirs it replays, and comes to the same store.
 * ETCD_VERSIONS: more than Debian's, built from their Go modules.
 */
import assert from 'node:assert/strict';
import { copyFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { stampsOf } from '../support/directory-digest.ts';
import { type EtcdCluster, startEtcdCluster } from '../support/etcd-cluster.ts';
import { buildEtcd, DEBIAN, ETCD_VERSIONS, hasV2Api } from '../support/etcd-from-go.ts';
import { etcdctl, mustEtcdctl } from '../support/etcdctl.ts';
import { delay, eventually } from '../support/eventually.ts';
import { isFullForm } from '../support/full-form.ts';
import { LeaseClient } from '../support/lease-client.ts';
import { PutWorkload } from '../support/put-workload.ts';
import { killAll } from '../support/server-process.ts';
import { readStoreContent, type StoreTree } from '../support/store-content.ts';

const PUTS = Number(process.env['PUTS'] ?? 60);
/** Those that are acknowledged while all other kinds of entries are written go into six logs. */
const PUTS_PER_SECOND = isFullForm ? 200 : 50;
const BETWEEN_KILLS_MS = 30;
/** Passwords take long to compare, and the machine has other tests to run. */
const PATIENT = ['--command-timeout=60s', '--dial-timeout=30s'];
const PATIENT_MS = 60_000;
/** Where the members must agree to the byte. What has been compacted leaves other traces in the rest; that is compared by its hash. */
const TREES: readonly StoreTree[] = ['leases', 'auth', 'alarms', 'members', 'v2_events', 'v2_deadlines'];
/** Which entry last changed the members: of a change before etcd's last snapshot nobody knows. */
const LAST_CHANGE = `members ${Buffer.from('c').toString('hex')}`;

for (const version of ETCD_VERSIONS) {
	test(`take-over: members of etcd ${version} that are killed under load go on as quorate, with all that was acknowledged`, async () => {
		const hasV2 = hasV2Api(version);
		const etcd = await startEtcdCluster(3, {
			command: await buildEtcd(version),
			hasV2,
			// Else members are not added within 5 s of a start.
			flags: { 'snapshot-count': '50', 'strict-reconfig-check': 'false' },
			flagsOfFirst: { 'snapshot-count': '100000' },
		});
		const cluster = etcd.asQuorate();
		const workload = new PutWorkload({ endpoints: etcd.clientUrls, writers: 8, valueBytes: 200, isPaced: true, putsPerSecond: PUTS_PER_SECOND });
		try {
			const { sure, lease, members } = await writeAndKill(etcd, workload, { hasV2, hasUsers: version !== DEBIAN && !version.startsWith('3.4.') });
			const stamps = etcd.members.map(({ dataDir }) => stampsOf(join(dataDir, 'member')));
			await cluster.startAll();
			for (const { client, name } of cluster.members) {
				assert.deepEqual(await workload.missingAt(client), [], `acknowledged puts that ${name} lacks`);
				assert.deepEqual(await client.memberList(), members);
			}
			await cluster.assertEqualStores();
			const hash = (await cluster.members[0]?.client.hashKv(sure))?.hash;
			assert.match(await mustEtcdctl(etcd.clientUrls, ['lease', 'timetolive', lease, '--keys']), /granted with TTL\(1000s\).*leased/);
			// A command that changes no key, such as the end of a v2 key, is known to a follower later.
			const haveAllExecuted = async (): Promise<boolean> => {
				const statuses = await Promise.all(cluster.members.map(({ client }) => client.status()));
				return new Set(statuses.flatMap(({ raftIndex, raftAppliedIndex }) => [raftIndex, raftAppliedIndex])).size === 1;
			};
			await eventually(haveAllExecuted, { what: 'members that have executed the same' });
			await cluster.stopAll();
			const [content, ...others] = cluster.members.map(({ dataDir }) => ({ ...readStoreContent(dataDir, TREES), [LAST_CHANGE]: '' }));
			for (const other of others) {
				assert.deepEqual(other, content);
			}
			const after = etcd.members.map(({ dataDir }) => stampsOf(join(dataDir, 'member')));
			assert.deepEqual(after, stamps, "etcd's own files stay as they were");
			await Promise.all(etcd.members.map((member) => member.start()));
			assert.equal((await etcd.first().client.hashKv(sure))?.hash, hash, 'etcd starts on its data, and has the same');
			await killAll(etcd.members);
		} finally {
			await workload.stop();
			await etcd.end();
			await cluster.destroy();
		}
	});
}

interface Left {
	/** A revision that was acknowledged, after which others were. */
	readonly sure: number;
	readonly lease: string;
	readonly members: unknown;
}

async function writeAndKill(etcd: EtcdCluster, workload: PutWorkload, kinds: { readonly hasV2: boolean; readonly hasUsers: boolean }): Promise<Left> {
	const first = etcd.first();
	await first.client.put('before', 'all');
	await first.stop();
	const database = join(first.dataDir, 'member', 'snap', 'db');
	copyFileSync(database, `${database}.early`);
	await first.start();
	workload.start();
	const lease = await writeOfAllKinds(etcd, kinds);
	await workload.progress(PUTS);
	const members = await first.client.memberList();
	const sure = await first.client.put('sure', 'yes');
	for (const member of etcd.members) {
		await delay(BETWEEN_KILLS_MS);
		await member.kill();
	}
	await workload.stop();
	renameSync(`${database}.early`, database);
	return { sure, lease, members };
}

/** Each kind of entry that etcd's log may have. The id of a lease that stays is given back. */
async function writeOfAllKinds(etcd: EtcdCluster, { hasV2, hasUsers }: { readonly hasV2: boolean; readonly hasUsers: boolean }): Promise<string> {
	const ctl = (...args: string[]): Promise<string> => mustEtcdctl(etcd.clientUrls, [...PATIENT, ...args]);
	const { client } = etcd.first();
	const leases = new LeaseClient(client.endpoint);
	const [kept, revoked] = [10n, 11n];
	await leases.grant(kept, 1_000, PATIENT_MS);
	await leases.grant(revoked, 600, PATIENT_MS);
	await leases.put('leased', kept, PATIENT_MS);
	await leases.put('gone', revoked, PATIENT_MS);
	await leases.revoke(revoked, PATIENT_MS);
	leases.close();
	await client.delete('a', { rangeEnd: 'b' });
	await client.compact(await client.put('compacted', 'here'));
	if (hasUsers) {
		await writeUsers(etcd.clientUrls);
	}
	const added = await ctl('member', 'add', 'm9', '--learner', '--peer-urls', 'http://127.0.0.1:9');
	const [, id = ''] = /Member +([0-9a-f]+) added/.exec(added) ?? [];
	await ctl('member', 'update', id, '--peer-urls', 'http://127.0.0.1:10');
	if (hasV2) {
		await writeV2(etcd.clientUrls[0] ?? '');
	}
	await ctl('member', 'remove', id);
	return kept.toString(16);
}

/** Access control is off again at the end. etcd 3.4 has passwords in its log in plain, which are not taken over. */
async function writeUsers(endpoints: readonly string[]): Promise<void> {
	const lines = `user add root:pw|user add ann:pw|user add bob --no-password|role add r1|role add r2|role grant-permission r1 readwrite k l
		|role grant-permission r1 read a|user grant-role ann r1|user grant-role ann r2|user grant-role root root|auth enable
		|--user=ann:pw put k9 v|--user=root:pw role delete r2|--user=root:pw role revoke-permission r1 a|--user=root:pw user delete bob`;
	for (const line of lines.split('|')) {
		await mustEtcdctl(endpoints, [...PATIENT, ...line.trim().split(' ')]);
	}
	assert.notEqual((await etcdctl(endpoints, [...PATIENT, '--user=ann:pw', 'put', 'x9', 'denied'])).code, 0);
	await mustEtcdctl(endpoints, [...PATIENT, '--user=root:pw', 'auth', 'disable']);
}

async function writeV2(url: string): Promise<void> {
	const rows: readonly (readonly [method: string, path: string, form: Readonly<Record<string, string>>])[] = [
		['PUT', '/a/b', { value: 'x' }],
		['PUT', '/a/b', { value: 'y', prevValue: 'x' }],
		['PUT', '/a/b', { value: 'refused', prevValue: 'x' }],
		['POST', '/queue', { value: '1' }],
		['PUT', '/dir', { dir: 'true', ttl: '500' }],
		['PUT', '/dir/d', { value: 'y', ttl: '900' }],
		['PUT', '/dir', { dir: 'true', ttl: '700', prevExist: 'true' }],
		['PUT', '/dir/d', { refresh: 'true', ttl: '800', prevExist: 'true' }],
		['DELETE', '/queue', { recursive: 'true' }],
	];
	for (const [method, path, form] of rows) {
		const words = new URLSearchParams(form);
		const target = `${url}/v2/keys${path}`;
		// On a busy machine etcd may answer that it took too long; what it then did, all members know.
		await (method === 'DELETE' ? fetch(`${target}?${words}`, { method }) : fetch(target, { method, body: words }));
	}
}
