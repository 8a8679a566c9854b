/** Runs two Vault servers with etcd storage in HA mode. The active server holds a lock with a lease, and the standby waits for that lock. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { installFromConda } from '../../runner/setup.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import type { ServerProcess } from '../../support/processes/server-process.ts';
import { type Deployment, SLOW_MS, SYSTEMS, USER, useDeployment } from './deployment.ts';

interface Vault {
	readonly url: string;
	readonly program: ServerProcess;
}

const VAULT = installFromConda({ name: 'vault', version: '2.0.1', program: 'vault', tests: 'the tests of Vault' });
/** Vault's default. */
const LOCK_TTL_MS = 15_000;
const HEALTH = { active: 200, standby: 429, uninitialized: 501, sealed: 503 };
/** Keeps a bundled database driver from probing for cloud metadata services and for D-Bus. */
const ENVIRONMENT = { SNOWFLAKE_DISABLE_PLATFORM_DETECTION: 'true', DBUS_SESSION_BUS_ADDRESS: '/dev/null' };

async function startVault(deployment: Deployment, name: string): Promise<Vault> {
	const [port, clusterPort] = await freePorts(2);
	const url = `http://127.0.0.1:${port}`;
	const { ca, cert, key } = deployment.tls;
	const address = (await deployment.urls()).map(({ origin }) => origin).join();
	const config = deployment.write(`${name}.json`, {
		storage: { etcd: { address, ha_enabled: 'true', tls_ca_file: ca, tls_cert_file: cert, tls_key_file: key, ...USER } },
		listener: { tcp: { address: `127.0.0.1:${port}`, cluster_address: `127.0.0.1:${clusterPort}`, tls_disable: true } },
		api_addr: url,
		cluster_addr: `https://127.0.0.1:${clusterPort}`,
		disable_mlock: true,
	});
	return { url, program: await deployment.launch({ name, command: VAULT, args: ['server', '-config', config], env: ENVIRONMENT }) };
}

async function waitUntil({ url, program }: Vault, state: keyof typeof HEALTH): Promise<void> {
	const hasState = async (): Promise<boolean> => (await fetch(`${url}/v1/sys/health`, { method: 'HEAD' })).status === HEALTH[state];
	await eventually(hasState, { what: `${program.name} to be ${state}`, withinMs: SLOW_MS, everyMs: 500 });
}

for (const system of SYSTEMS) {
	describe(`applications: Vault on ${system}`, () => {
		const deployment = useDeployment(system, { auth: 'v3' });
		let first: Vault;
		let second: Vault;
		let token = '';

		async function call<Result>({ url }: Vault, path: string, body: object | null = null): Promise<Result> {
			const write = body === null ? {} : { method: 'POST', body: JSON.stringify(body) };
			const response = await fetch(`${url}/v1/${path}`, { headers: { 'X-Vault-Token': token }, ...write });
			const text = await response.text();
			assert.ok(response.ok, `${path}: ${text}`);
			return JSON.parse(text || 'null');
		}

		test(`vault: ${system}: one server becomes active, and the other a standby`, async () => {
			first = await startVault(deployment(), 'first');
			await waitUntil(first, 'uninitialized');
			const { keys, root_token } = await call<{ keys: string[]; root_token: string }>(first, 'sys/init', { secret_shares: 1, secret_threshold: 1 });
			token = root_token;
			await call(first, 'sys/unseal', { key: keys[0] });
			await waitUntil(first, 'active');
			await call(first, 'sys/mounts/secret', { type: 'kv' });
			await call(first, 'secret/before', { value: 'before' });
			second = await startVault(deployment(), 'second');
			await waitUntil(second, 'sealed');
			await call(second, 'sys/unseal', { key: keys[0] });
			await waitUntil(second, 'standby');
		});

		test(`vault: ${system}: the active server keeps its lock when the leader is killed`, async () => {
			await deployment().killLeader();
			await delay(LOCK_TTL_MS + 5_000);
			await call(first, 'secret/after', { value: 'after' });
			const acquisitions = [first, second].map(({ program }) => program.lines.filter((line) => line.includes('acquired lock')).length);
			assert.deepEqual(acquisitions, [1, 0]);
		});

		test(`vault: ${system}: the standby takes over with all secrets when the active server is killed`, async () => {
			await first.program.kill();
			await waitUntil(second, 'active');
			for (const value of ['before', 'after']) {
				assert.deepEqual((await call<{ data: unknown }>(second, `secret/${value}`)).data, { value });
			}
		});
	});
}
