/** Three members with mutual peer TLS, each in its own network namespace, that find each other through a DNS server of the test. Call `isolateWithDns` first. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Access } from '../../cluster/consensus/follower-load.ts';
import { isolate, NODE_ADDRESS } from '../../helm/network.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { Cluster } from '../../support/members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../../support/members/member.ts';
import { type DnsFailure, DnsServer } from '../../support/network/dns-server.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { addPodNetwork, type PodNetwork } from './pod-network.ts';

export const PEER_PORT = 2380;
export const DOMAIN = 'peers.db.svc.cluster.test';
/** The search list of a pod, which makes a lookup take 40 s or more if the server does not respond. */
const SYSTEM_FILES = {
	'resolv.conf': `nameserver ${NODE_ADDRESS}\nsearch db.svc.cluster.test svc.cluster.test cluster.test\noptions ndots:5\n`,
	'nsswitch.conf': 'hosts: files dns\n',
};
const LINKS_PER_MEMBER = 4;

export interface NamedCluster {
	readonly cluster: Cluster;
	readonly dns: DnsServer;
	/** The A records, by name. */
	readonly records: Record<string, readonly string[]>;
	readonly pki: TestPki;
	podOf(member: Member): PodNetwork;
}

/** Uses the default election timeout. The certificate of m3 has a wildcard, which the other members check with a reverse lookup. */
export async function withNamedCluster(flags: Readonly<Record<string, string>>, work: (named: NamedCluster) => Promise<void>): Promise<void> {
	const directory = makeTempDirectory('named');
	const pki = await TestPki.make();
	const hosts = ['m1', 'm2', 'm3'].map((name) => {
		const pod = addPodNetwork();
		return { name, pod, clientUrl: `http://${pod.address}:2379`, peerUrl: `https://${name}.${DOMAIN}:${PEER_PORT}`, dataDir: join(directory, name) };
	});
	const records = Object.fromEntries(hosts.map(({ name, pod }) => [`${name}.${DOMAIN}`, [pod.address]]));
	const dns = await DnsServer.start({ srv: {}, a: records }, { host: NODE_ADDRESS, port: 53 });
	const members: Member[] = [];
	for (const host of hosts) {
		const { cert, key } = await pki.issue(host.name, { hosts: [`${host.name === 'm3' ? '*' : host.name}.${DOMAIN}`, 'not-in-dns.test'] });
		const tls = { 'peer-cert-file': cert, 'peer-key-file': key, 'peer-client-cert-auth': 'true', 'peer-trusted-ca-file': pki.ca };
		const options = {
			flags: { ...tls, 'listen-peer-urls': `https://0.0.0.0:${PEER_PORT}`, 'election-timeout': '1000', ...flags },
			wrap: (command: string, args: readonly string[]) => ({ command: 'ip', args: ['netns', 'exec', host.pod.namespace, command, ...args] }),
		};
		members.push(new Member(clusterSpec(host, options, formatInitialCluster(hosts)), host));
	}
	const cluster = new Cluster(members, {}, directory);
	const podOf = (member: Member): PodNetwork => (hosts[members.indexOf(member)] as (typeof hosts)[number]).pod;
	try {
		await cluster.startAll();
		await allLinksUp(members);
		await work({ cluster, dns, records, pki, podOf });
	} catch (error) {
		throw new Error(`${String(error)}\nlogs kept in ${cluster.saveLogs()}`, { cause: error });
	} finally {
		await cluster.destroy();
		dns.stop();
	}
}

/** Like `isolate`, and points the resolver at the DNS server of the test. The mounts are visible only in the mount namespace of the test. */
export function isolateWithDns(): void {
	isolate();
	assert.equal(process.pid, 1, 'the test is not isolated');
	const directory = makeTempDirectory('etc');
	for (const [name, text] of Object.entries(SYSTEM_FILES)) {
		writeFileSync(join(directory, name), text);
		execFileSync('mount', ['--bind', join(directory, name), `/etc/${name}`]);
	}
}

/** Starts the failure, and checks that the system's resolver is affected by it. */
export async function failDns(dns: DnsServer, failure: DnsFailure): Promise<void> {
	dns.failure = failure;
	const queries = dns.queries.length;
	const isResolved = await new Promise((resolve) =>
		execFile('getent', ['ahosts', `m1.${DOMAIN}`], { timeout: 3_000 }, (error) => resolve(error === null)),
	);
	assert.ok(!isResolved && dns.queries.length > queries, `names still resolve after ${failure}`);
}

export function accessTo({ clientUrl }: Member): Access {
	return { endpoint: clientUrl, tls: null, headers: {} };
}

export function linesOf(members: readonly Member[], pattern: RegExp): readonly string[] {
	return members.flatMap(({ name, lines }) => lines.filter((line) => pattern.test(line)).map((line) => `${name}: ${line}`));
}

/** Waits until each member's last log line about each of its links reports a connection. */
export async function allLinksUp(members: readonly Member[]): Promise<void> {
	const upLinks = ({ lines }: Member): number => {
		const events = lines.filter((line) => /(a connection|connect) to a peer/.test(line)).map((line) => JSON.parse(line) as Record<string, string>);
		const last = new Map(events.map(({ peer, channel, msg }) => [`${peer} ${channel}`, msg]));
		return [...last.values()].filter((message) => message === 'established a connection to a peer').length;
	};
	await eventually(() => members.every((member) => upLinks(member) === LINKS_PER_MEMBER), { what: 'all links to be up' });
}
