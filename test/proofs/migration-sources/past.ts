/** Gives the etcd cluster of a pair a past, with etcd's own tools. Each function leaves all members running. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { buildEtcd, buildRestoreTool } from '../../support/from-etcd/etcd-from-go.ts';
import { type MigrationPair, ROOT } from '../../support/from-etcd/migration-pair.ts';
import { formatInitialCluster, Member, makeAddresses } from '../../support/members/member.ts';
import { toHttps } from '../../support/members/secure-members.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { run } from '../../support/processes/run.ts';

/** Overwrites, deletes and leases keys, and compacts at a deletion, which older releases remove and newer ones keep. */
export async function live(pair: MigrationPair): Promise<void> {
	const etcd = pair.caller(pair.etcd[0]);
	const { ID } = await eventually(() => etcd.call('Lease/LeaseGrant', { TTL: 3_600 }), { what: 'etcd to accept writes' });
	await Promise.all(Array.from({ length: 60 }, (_, i) => etcd.put(`/past/${i % 20}`, `${ID}-${i}`, i % 3 === 0 ? ID : '0')));
	const { header } = await etcd.call('KV/DeleteRange', { key: '/past/1', range_end: '/past/2' });
	await etcd.put('/past/last', ID);
	await etcd.call('KV/Compact', { revision: header.revision, physical: true });
}

/** A rolling upgrade. It ends when the cluster version has followed. */
export async function upgrade(pair: MigrationPair, version: string): Promise<void> {
	const command = await buildEtcd(version);
	for (const [i, member] of pair.etcd.entries()) {
		await member.stop();
		await relaunch(pair, i, {}, { command }).start();
	}
	const minor = version.replace(/\.\d+$/, '');
	const isUpdated = (line: string) => line.includes('updated cluster version') && line.includes(`"to":"${minor}`);
	await eventually(() => pair.etcd.every(({ lines }) => lines.some(isUpdated)), { what: `the cluster version ${minor}` });
	await live(pair);
}

export async function defragment(pair: MigrationPair): Promise<void> {
	for (const member of pair.etcd) {
		await pair.caller(member).call('Maintenance/Defragment');
	}
}

/** The new member has another name, ID and address. It is the first in --source, so quorate copies its file. */
export async function replaceMember(pair: MigrationPair): Promise<void> {
	const [old, ...rest] = pair.etcd;
	const etcd = pair.caller(rest[0]);
	const { header } = await pair.caller(old).call('Maintenance/Status');
	await old.stop();
	// etcd refuses a membership change until its members have been connected for 5 s.
	await eventually(() => etcd.call('Cluster/MemberRemove', { ID: header.member_id }), { what: 'the removal', everyMs: 250 });
	const [plaintext] = await makeAddresses([`${old.name}b`], makeTempDirectory('migration'));
	const addresses = { ...plaintext, clientUrl: toHttps(plaintext.clientUrl), peerUrl: toHttps(plaintext.peerUrl) };
	const { name, dataDir, clientUrl, peerUrl } = addresses;
	await eventually(() => etcd.call('Cluster/MemberAdd', { peerURLs: [peerUrl] }), { what: 'the addition', everyMs: 250 });
	const flags = {
		name,
		'data-dir': dataDir,
		'listen-client-urls': clientUrl,
		'advertise-client-urls': clientUrl,
		'listen-peer-urls': peerUrl,
		'initial-advertise-peer-urls': peerUrl,
		'initial-cluster': formatInitialCluster([addresses, ...rest]),
		'initial-cluster-state': 'existing',
	};
	await relaunch(pair, 0, flags, addresses).start();
}

/** Restores all members from one snapshot, with the etcdutl of `version`. No write follows. */
export async function restore(pair: MigrationPair, version: string, bump = 0): Promise<void> {
	const file = join(makeTempDirectory('migration'), 'snapshot.db');
	const access = [`--cacert=${pair.pki.ca}`, `--cert=${pair.files.cert}`, `--key=${pair.files.key}`, `--user=${ROOT.name}:${ROOT.password}`];
	await mustRun('etcdctl', [`--endpoints=${pair.etcd[0].clientUrl}`, '--dial-timeout=30s', ...access, 'snapshot', 'save', file]);
	await Promise.all(pair.etcd.map((member) => member.kill()));
	const shared = [`--initial-cluster=${formatInitialCluster(pair.etcd)}`, ...(bump === 0 ? [] : [`--bump-revision=${bump}`, '--mark-compacted'])];
	for (const { name, dataDir, peerUrl } of pair.etcd) {
		rmSync(dataDir, { recursive: true });
		const own = [`--name=${name}`, `--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${peerUrl}`];
		await mustRun(await buildRestoreTool(version), ['snapshot', 'restore', file, ...own, ...shared]);
	}
	await Promise.all(pair.etcd.map((member) => member.start()));
}

/**
 * The options that k3s sets in pkg/etcd/etcd.go. RKE2 runs the same code, and passes them to a static pod. Both use client certificates without
 * etcd's auth, and defragment at each start.
 */
export async function useK3sFlags(pair: MigrationPair, version: string): Promise<void> {
	const checks = version.startsWith('3.5.')
		? { 'experimental-initial-corrupt-check': 'true', 'experimental-watch-progress-notify-interval': '5s' }
		: { 'feature-gates': 'InitialCorruptCheck=true', 'watch-progress-notify-interval': '5s' };
	await pair.caller(pair.etcd[0]).call('Auth/AuthDisable');
	await Promise.all(pair.etcd.map((member) => member.kill()));
	const ports = await freePorts(2 * pair.etcd.length);
	const members = pair.etcd.map((_, i) =>
		relaunch(pair, i, {
			'listen-client-http-urls': `https://127.0.0.1:${ports[2 * i]}`,
			'listen-metrics-urls': `http://127.0.0.1:${ports[2 * i + 1]}`,
			'snapshot-count': '10000',
			'heartbeat-interval': '500',
			'election-timeout': '5000',
			...checks,
		}),
	);
	await Promise.all(members.map((member) => member.start()));
	for (const member of members) {
		await pair.caller(member, null).call('Maintenance/Defragment');
	}
}

/** Replaces a stopped member by one with other flags. etcd uses the last value of a repeated flag. */
function relaunch(pair: MigrationPair, index: number, flags: Readonly<Record<string, string>>, change = {}): Member {
	const old = pair.etcd[index];
	const args = [...old.spec.args, ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)];
	const { command = old.spec.command, name = old.name } = change;
	const member = new Member({ ...old.spec, name, command, args }, { ...old, name, ...change });
	pair.etcd = pair.etcd.with(index, member);
	return member;
}

async function mustRun(command: string, args: readonly string[]): Promise<void> {
	const { code, stderr } = await run(command, args, { withinMs: 120_000 });
	assert.equal(code, 0, stderr);
}
