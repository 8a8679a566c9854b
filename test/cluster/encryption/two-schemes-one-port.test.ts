/** An http and an https URL with the same address share one listener, which detects the protocol from the first bytes of each connection. */
// Needs: curl
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { KvClient } from '../../support/clients/kv-client.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { TestPki } from '../../support/network/test-pki.ts';

const run = promisify(execFile);

let pki: TestPki;
let member: Member;
let port: number;

before(async () => {
	pki = await TestPki.make();
	const { cert, key } = await pki.issue('m1');
	[port = 0] = await freePorts(1);
	const urls = `http://localhost:${port},https://localhost:${port}`;
	const flags = { 'listen-client-urls': urls, 'advertise-client-urls': urls, 'cert-file': cert, 'key-file': key };
	member = await startMember({ flags });
});

after(async () => {
	member?.client.close();
	await member?.kill();
});

for (const scheme of ['http', 'https'] as const) {
	test(`cluster: two schemes on one port: curl is served over ${scheme}`, async () => {
		const { stdout } = await run('curl', ['-sS', '--cacert', pki.ca, `${scheme}://localhost:${port}/health`]);
		assert.equal(JSON.parse(stdout).health, 'true');
	});

	test(`cluster: two schemes on one port: gRPC is served over ${scheme}`, async () => {
		const client = new KvClient(`${scheme}://localhost:${port}`, scheme === 'https' ? pki.clientTls() : undefined);
		await client.put(scheme, 'stored');
		assert.equal(await client.get(scheme), 'stored');
		client.close();
	});
}
