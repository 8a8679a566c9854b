/** Tests discovery with TLS, client certificates, passwords and an HTTP proxy, and v2 redirects over TLS. */
// Tier: extended
import assert from 'node:assert/strict';
import { createServer, request as forward, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { fullTest } from '../../support/full-form.ts';
import { destroyMembers, makeMembers, memberNamesFrom, putToken } from '../../support/members/discovered-members.ts';
import { type Member, startEtcd } from '../../support/members/member.ts';
import { endMembers, startSecureMembers } from '../../support/members/secure-members.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { run } from '../../support/processes/run.ts';

interface StartOptions {
	readonly flags: Readonly<Record<string, string>>;
	readonly env?: Readonly<Record<string, string>>;
}

/** Debian's etcd, acting as the discovery service. */
let service: Member;

before(async () => {
	service = await startEtcd({ name: 'service' });
});

after(() => destroyMembers([service]));

/** Starts two members with the given options, and asserts that they form one cluster. */
async function assertFormsCluster(options: StartOptions, work: (members: readonly Member[]) => Promise<void> = async () => {}): Promise<void> {
	const members = await makeMembers(['m1', 'm2'], options);
	try {
		await Promise.all(members.map((member) => member.start()));
		for (const member of members) {
			await eventually(async () => (await memberNamesFrom(member)).join() === 'm1,m2', { what: `${member.name} to list both members` });
		}
		await work(members);
	} catch (error) {
		throw new Error(`${String(error)}\n${members.map((member) => `== ${member.name} ==\n${member.tail(12)}`).join('\n')}`, { cause: error });
	} finally {
		await destroyMembers(members);
	}
}

test('discovery: secured: an https service is verified against the system CAs', async () => {
	const pki = await TestPki.make();
	const services = await startSecureMembers(pki, ['service'], () => ({ 'client-cert-auth': 'false', 'trusted-ca-file': '' }));
	try {
		const { clientUrl } = services[0]?.addresses ?? { clientUrl: '' };
		const { stdout: url } = await run('curl', ['-s', '--cacert', pki.ca, `${clientUrl}/new?size=2`]);
		assert.ok(url.startsWith(`${clientUrl}/v2/keys/`), url);
		await assertFormsCluster({ flags: { discovery: url }, env: { SSL_CERT_FILE: pki.ca } });
		const [untrusting] = (await makeMembers(['m3'], { flags: { discovery: url } })) as [Member];
		const starting = untrusting.start().catch(() => {});
		await untrusting.waitForLog('the discovery service is unavailable; retrying');
		assert.match(untrusting.tail(), /"reason":"[^"]*certificate/);
		await destroyMembers([untrusting]);
		await starting;
	} finally {
		await endMembers(services);
	}
});

fullTest('discovery: secured: v3 with a service that requires a client certificate', async () => {
	const pki = await TestPki.make();
	const services = await startSecureMembers(pki, ['service']);
	try {
		const [secure] = services;
		assert.ok(secure !== undefined);
		const { cert, key } = await pki.issue('client');
		const put = await run(
			'etcdctl',
			['--endpoints', secure.addresses.clientUrl, '--cacert', pki.ca, '--cert', cert, '--key', key, 'put', SIZE_KEY, '2'],
			{
				env: { ETCDCTL_API: '3' },
			},
		);
		assert.equal(put.code, 0, put.stderr);
		await assertFormsCluster({
			flags: {
				'discovery-token': 'blue',
				'discovery-endpoints': secure.addresses.clientUrl,
				'discovery-cacert': pki.ca,
				'discovery-cert': cert,
				'discovery-key': key,
				'discovery-keepalive-time': '100ms',
			},
		});
	} finally {
		await endMembers(services);
	}
});

const SIZE_KEY = '/_etcd/registry/blue/_config/size';

test('discovery: secured: every request goes through the configured proxy', async () => {
	const requests: string[] = [];
	const proxy = await startProxy(requests);
	try {
		const url = await putToken(service.clientUrl, 'abc', 2);
		await assertFormsCluster({ flags: { discovery: url, 'discovery-proxy': `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` } });
		assert.ok(
			requests.some((line) => line.startsWith(`GET ${url}/_config/size`)),
			requests.join('\n'),
		);
		assert.equal(requests.filter((line) => line.startsWith(`PUT ${url}/`)).length, 2, requests.join('\n'));
	} finally {
		proxy.close();
		proxy.closeAllConnections();
	}
});

/** Must be the last test that uses the shared service, because it enables auth there. */
test("discovery: secured: v3 with Debian's etcd and password authentication; the password is never logged", async () => {
	for (const args of [
		['put', SIZE_KEY, '2'],
		['user', 'add', 'root:open-sesame'],
		['user', 'grant-role', 'root', 'root'],
		['auth', 'enable'],
	]) {
		const done = await run('etcdctl', ['--endpoints', service.clientUrl, ...args], { env: { ETCDCTL_API: '3' } });
		assert.equal(done.code, 0, `${args}: ${done.stderr}`);
	}
	const flags = {
		'discovery-token': 'blue',
		'discovery-endpoints': service.clientUrl,
		'discovery-user': 'root',
		'discovery-keepalive-time': '100ms',
	};
	await assertFormsCluster({ flags, env: { ETCD_DISCOVERY_PASSWORD: 'open-sesame' } }, async (members) => {
		assert.ok(!members.some(({ lines }) => lines.some((line) => line.includes('open-sesame'))));
	});
});

/** Starts a simple forward proxy, which expects the absolute URL in the request line. */
async function startProxy(requests: string[]): Promise<Server> {
	const server = createServer((request, response) => {
		requests.push(`${request.method} ${request.url}`);
		const onward = forward(request.url ?? '', { method: request.method ?? 'GET', headers: request.headers }, (upstream) => {
			response.writeHead(upstream.statusCode ?? 502, upstream.headers);
			upstream.pipe(response);
		});
		onward.on('error', () => response.destroy());
		response.on('close', () => onward.destroy());
		request.pipe(onward);
	});
	await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
	return server;
}

fullTest('v2 routing: over TLS, curl -L follows a follower to the leader', async () => {
	const pki = await TestPki.make();
	const members = await startSecureMembers(pki, ['m1', 'm2', 'm3']);
	try {
		const { cert, key } = await pki.issue('client');
		const curl = ['-s', '-i', '-L', '--cacert', pki.ca, '--cert', cert, '--key', key];
		const hops: number[] = [];
		for (const { addresses } of members) {
			const url = `${addresses.clientUrl}/v2/keys/from/${addresses.name}`;
			const output = await eventually(
				async () => {
					const { stdout } = await run('curl', [...curl, '-XPUT', '-d', 'value=x', url]);
					// 200 means that an earlier attempt was applied but its response was lost.
					return /^HTTP\/\S+ 20[01] /m.test(stdout) ? stdout : null;
				},
				{ what: `a write at ${addresses.name} to succeed` },
			);
			hops.push(output.match(/^HTTP\/\S+ 307 [\s\S]*?^location: https:/gim)?.length ?? 0);
		}
		assert.deepEqual(hops.sort(), [0, 1, 1]);
	} finally {
		await endMembers(members);
	}
});
