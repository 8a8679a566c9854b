/** Runs CoreDNS with its etcd plugin, which reads the records for each query. */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { describe, test } from 'node:test';
import { installCoreDns } from '../../runner/setup.ts';
import { eventually } from '../../support/eventually.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { type Deployment, SYSTEMS, USER, useDeployment } from './deployment.ts';

const COREDNS = installCoreDns();
const NAME = 'web.example.test';
const KEY = '/skydns/test/example/web';

async function startCoreDns(deployment: Deployment): Promise<Resolver> {
	const [port] = await freePorts(1);
	const { ca, cert, key } = deployment.tls;
	const config = `example.test:${port} {
		bind 127.0.0.1
		errors
		etcd {
			endpoint ${(await deployment.urls()).map(({ origin }) => origin).join(' ')}
			tls ${cert} ${key} ${ca}
			credentials ${USER.username} ${USER.password}
		}
	}`;
	const program = await deployment.launch({ name: 'coredns', command: COREDNS, args: ['-conf', deployment.write('Corefile', config)], env: {} });
	await program.waitForLog('CoreDNS-');
	const resolver = new Resolver();
	resolver.setServers([`127.0.0.1:${port}`]);
	return resolver;
}

for (const system of SYSTEMS) {
	describe(`applications: CoreDNS on ${system}`, () => {
		const deployment = useDeployment(system, { auth: 'v3' });
		const setRecord = (host: string, ...flags: string[]) => deployment().etcdctl(['put', KEY, JSON.stringify({ host }), ...flags]);
		let resolver: Resolver;

		test(`coredns: ${system}: a record follows each change at once`, async () => {
			resolver = await startCoreDns(deployment());
			for (const host of ['192.0.2.1', '192.0.2.2', '192.0.2.3']) {
				await setRecord(host);
				assert.deepEqual(await resolver.resolve4(NAME), [host]);
			}
		});

		test(`coredns: ${system}: a record follows a change after the leader is killed`, async () => {
			await deployment().killLeader();
			await setRecord('192.0.2.4');
			assert.deepEqual(await eventually(() => resolver.resolve4(NAME), { what: 'a DNS response' }), ['192.0.2.4']);
		});

		test(`coredns: ${system}: a record ends with its lease`, async () => {
			const [, lease = ''] = (await deployment().etcdctl(['lease', 'grant', '600'])).split(' ');
			await setRecord('192.0.2.5', '--lease', lease);
			assert.deepEqual(await resolver.resolve4(NAME), ['192.0.2.5']);
			await deployment().etcdctl(['lease', 'revoke', lease]);
			await assert.rejects(resolver.resolve4(NAME), { code: 'ENOTFOUND' });
		});
	});
}
