/** Every listener on 0.0.0.0, on machines with and without IPv6. The machine is the network namespace of the test. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isolate } from '../../helm/network.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { Cluster } from '../../support/members/cluster.ts';
import { type Command, clusterSpec, Member, makeAddresses, quorateCommand, startMember } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';

isolate();

const [IPV4, IPV6] = ['127.0.0.1', '[::1]'];
const FILTER = join(makeTempDirectory('filter'), 'no-ipv6');
execFileSync('cc', ['-o', FILTER, join(import.meta.dirname, 'no-ipv6.c')]);

type Wrap = (command: string, args: readonly string[]) => Command;
const unwrapped: Wrap = (command, args) => ({ command, args });

async function serves(protocol: 'grpc' | `/${string}`, url: string): Promise<boolean> {
	const client = new KvClient(url);
	const request = protocol === 'grpc' ? client.put('key', 'value').then(() => true) : fetch(`${url}${protocol}`).then(({ ok }) => ok);
	return request.catch(() => false).finally(() => client.close());
}

/** Starts a member, a proxy and a gateway, and asserts that each of their listeners serves exactly the given hosts. */
async function assertServed(hosts: readonly string[], wrap: Wrap): Promise<void> {
	const [client, http, peer, metrics, proxy, proxyMetrics, gateway] = await freePorts(7);
	const all = (port: number | undefined): string => `http://0.0.0.0:${port}`;
	const flags = {
		'listen-client-urls': all(client),
		'listen-client-http-urls': all(http),
		'listen-peer-urls': all(peer),
		'listen-metrics-urls': all(metrics),
	};
	const servers: ServerProcess[] = [await startMember({ flags, wrap })];
	try {
		for (const [name, ...more] of [
			['grpc-proxy', `--listen-addr=0.0.0.0:${proxy}`, `--metrics-addr=${all(proxyMetrics)}`],
			['gateway', `--listen-addr=0.0.0.0:${gateway}`],
		] as const) {
			const { command, args } = quorateCommand([name, 'start', `--endpoints=${IPV4}:${client}`, ...more]);
			const server = new ServerProcess({ name, ...wrap(command, args), env: {}, isReady: (line) => line.includes('ready to serve') });
			servers.push(server);
			await server.start();
		}
		for (const [name, port, protocol] of [
			['client', client, 'grpc'],
			['client HTTP', http, '/version'],
			['peer', peer, '/version'],
			['metrics', metrics, '/metrics'],
			['proxy', proxy, 'grpc'],
			['proxy metrics', proxyMetrics, '/proxy/metrics'],
			['gateway', gateway, 'grpc'],
		] as const) {
			for (const host of [IPV4, IPV6]) {
				assert.equal(await serves(protocol, `http://${host}:${port}`), hosts.includes(host), `the ${name} listener at ${host}`);
			}
		}
	} finally {
		await Promise.all(servers.map((server) => server.kill()));
	}
}

test('network: listeners: 0.0.0.0 serves IPv4 and IPv6', () => assertServed([IPV4, IPV6], unwrapped));

test('network: listeners: 0.0.0.0 serves IPv4 if the kernel has no IPv6', () =>
	assertServed([IPV4], (command, args) => ({ command: FILTER, args: [command, ...args] })));

test('network: listeners: members on 0.0.0.0 form a cluster with peer TLS over IPv6, whatever the spelling of their addresses', async () => {
	const directory = makeTempDirectory('ipv6');
	const pki = await TestPki.make();
	const all = await makeAddresses(['m1', 'm2', 'm3'], directory);
	const at = (host: string, url: string): string => `https://${host}:${new URL(url).port}`;
	const initialCluster = all.map(({ name, peerUrl }) => `${name}=${at('[0:0:0:0:0:0:0:0001]', peerUrl)}`).join();
	const members: Member[] = [];
	for (const addresses of all) {
		const { cert, key } = await pki.issue(addresses.name, { hosts: ['::1'] });
		const tls = { 'peer-cert-file': cert, 'peer-key-file': key, 'peer-client-cert-auth': 'true', 'peer-trusted-ca-file': pki.ca };
		const urls = { 'listen-peer-urls': at('0.0.0.0', addresses.peerUrl), 'initial-advertise-peer-urls': at(IPV6, addresses.peerUrl) };
		members.push(new Member(clusterSpec(addresses, { flags: { ...tls, ...urls } }, initialCluster), addresses));
	}
	const cluster = new Cluster(members, {}, directory);
	try {
		await cluster.startAll();
		await (await cluster.follower()).client.put('key', 'value');
		await cluster.assertEqualStores();
	} finally {
		await cluster.destroy();
	}
});

test('network: listeners: 0.0.0.0 serves IPv4 if IPv6 is disabled with sysctl', () => {
	assert.equal(process.pid, 1, 'the test is not isolated');
	writeFileSync('/proc/sys/net/ipv6/conf/all/disable_ipv6', '1');
	return assertServed([IPV4], unwrapped);
});
