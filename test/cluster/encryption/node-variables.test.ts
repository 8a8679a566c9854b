/** Node's environment variables do not weaken the verification of servers. Each program connects to a server that it must not trust. */
// Tier: extended
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createServer } from 'node:tls';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { type Command, quorateCommand, startMember } from '../../support/members/member.ts';
import { freePort } from '../../support/network/free-ports.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { run } from '../../support/processes/run.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';

type Environment = Readonly<Record<string, string>>;
type Dialer = (url: string, env: Environment, t: TestContext) => Promise<unknown>;

const [pki, { ca }] = await Promise.all([TestPki.make(), TestPki.make('another CA')]);
const files = await pki.issue('server');
const UNVERIFIED = { NODE_TLS_REJECT_UNAUTHORIZED: '0' };
/** These add the server's CA to the default CAs, which a configured CA must replace. */
const MORE_CAS = { NODE_EXTRA_CA_CERTS: pki.ca, SSL_CERT_FILE: pki.ca, NODE_USE_SYSTEM_CA: '1' };
const S3_KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };

function launch(t: TestContext, command: Command, env: Environment): void {
	const program = new ServerProcess({ name: 'dialer', ...command, env, isReady: () => true });
	program.launch();
	// A program that cannot connect may exit before the test ends.
	void program.ended;
	t.after(() => program.kill());
}

function quorate(lineOf: (url: string) => string | Promise<string>): Dialer {
	return async (url, env, t) => launch(t, quorateCommand((await lineOf(url)).split(' '), 'launcher'), env);
}

async function memberWith(t: TestContext, env: Environment, flags: Environment = {}) {
	const member = await startMember({ env, flags });
	t.after(() => member.kill());
	return member;
}

async function memberFlags(): Promise<string> {
	const [client, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
	const urls = `--listen-client-urls=${client} --advertise-client-urls=${client} --listen-peer-urls=${peer} --initial-advertise-peer-urls=${peer}`;
	return `--data-dir=${makeTempDirectory('data')} ${urls}`;
}

const WITH_CA: Readonly<Record<string, Dialer>> = {
	ctl: quorate((url) => `ctl --cacert=${ca} --endpoints=${url} --dial-timeout=60s put a 1`),
	'check latency': quorate((url) => `check latency --data-dir=${makeTempDirectory('fsync')} --cacert=${ca} --endpoints=${url}`),
	'the proxy': quorate(async (url) => `grpc-proxy start --cacert=${ca} --endpoints=${url} --listen-addr=127.0.0.1:${await freePort()}`),
	'a migration': async (url, env, t) =>
		quorateCtl((await memberWith(t, env)).clientUrl, ['migrate', 'start', `--source=${url}`, `--source-cacert=${ca}`]),
	'the library': async (url, env, t) => {
		const options = JSON.stringify({ endpoints: [url], tls: { ca: readFileSync(ca, 'utf8') } });
		const script = `import('${import.meta.resolve('../../../src/clients/library/node.ts')}').then(({ Client }) => new Client(${options}).get('a'))`;
		launch(t, { command: process.execPath, args: ['-e', script] }, env);
	},
};

const WITHOUT_CA: Readonly<Record<string, Dialer>> = {
	discovery: quorate(async (url) => `${await memberFlags()} --discovery=${url}/token`),
	'a backup': (url, env, t) =>
		memberWith(
			t,
			{ ...env, ...S3_KEYS },
			{ 'backup-target': 's3://bucket', 'backup-s3-endpoint': url, 'backup-s3-region': 'here', 'backup-interval': '1s' },
		),
	tracing: async (url, env, t) => {
		const flags = { 'enable-distributed-tracing': 'true', 'distributed-tracing-address': url, 'distributed-tracing-sampling-rate': '1000000' };
		await (await memberWith(t, env, flags)).client.put('a', '1');
	},
};

for (const [name, dial] of Object.entries({ ...WITH_CA, ...WITHOUT_CA })) {
	test(`cluster: Node's variables: ${name} sends nothing to an untrusted server`, async (t) => {
		const seen = { closed: 0, bytes: 0 };
		const server = createServer({ cert: readFileSync(files.cert), key: readFileSync(files.key), ALPNProtocols: ['h2', 'http/1.1'] }, (socket) => {
			socket.on('error', () => {});
			socket.on('data', (bytes) => {
				seen.bytes += bytes.length;
				socket.destroy();
			});
		});
		server.on('connection', (socket) => socket.on('close', () => seen.closed++));
		await once(server.listen(0, '127.0.0.1'), 'listening');
		t.after(() => void server.close());
		await dial(`https://localhost:${(server.address() as AddressInfo).port}`, { ...UNVERIFIED, ...(name in WITH_CA ? MORE_CAS : {}) }, t);
		await eventually(() => seen.closed > 0, { what: 'the first connection to end' });
		assert.equal(seen.bytes, 0);
	});
}

test("cluster: Node's variables: a command that quorate runs for the user still receives them", async () => {
	const lock = quorateCommand(['ctl', '--dial-timeout=60s', 'lock', 'name', 'printenv', 'NODE_TLS_REJECT_UNAUTHORIZED'], 'launcher');
	const { command, args } = quorateCommand(['test-cluster', '--', lock.command, ...lock.args], 'launcher');
	assert.equal((await run(command, args, { env: UNVERIFIED })).stdout, '0\n');
});
