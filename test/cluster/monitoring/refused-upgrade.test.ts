/** A member whose peers are behind HTTP proxies. */
// Tier: extended
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { quorateDoctor } from '../../support/members/doctor.ts';
import { clusterSpec, Member, makeAddresses } from '../../support/members/member.ts';

async function startProxy(t: TestContext, status: number): Promise<string> {
	const server = createServer((_request, response) => response.writeHead(status).end()).listen(0, '127.0.0.1');
	t.after(() => void server.close());
	await once(server, 'listening');
	return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('cluster: doctor: names a proxy that refuses the upgrade, as the log does, but not one whose member is down', async (t) => {
	const [own] = await makeAddresses(['m1'], makeTempDirectory('mesh'));
	assert.ok(own !== undefined);
	const spec = clusterSpec(own, {}, `m1=${own.peerUrl},m2=${await startProxy(t, 403)},m3=${await startProxy(t, 503)}`);
	const member = new Member({ ...spec, isReady: (line) => line.includes('could not connect to a peer') }, own);
	t.after(() => member.kill());
	await member.start();
	const logged = (status: number): Promise<string> =>
		eventually(() => member.lines.find((line) => line.includes(`"reason":"${status} `)) ?? null, { what: `status ${status} in the log` });
	assert.match(await logged(403), /refused the HTTP upgrade.*appProtocol: tcp/);
	assert.doesNotMatch(await logged(503), /upgrade/);

	await eventually(() => fetch(`${member.clientUrl}/version`), { what: 'the client port' });
	const [first] = (await quorateDoctor(['--endpoints', member.clientUrl])).findings;
	assert.equal(first?.name, 'upgradeRefused');
	assert.match(first.what, /connections to \w+$/);
	assert.match(first.remedy, /appProtocol: tcp/);
});
