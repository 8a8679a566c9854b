/** Runs a PostgreSQL primary and a replica under Patroni, on the v2 API and on the JSON gateway of v3. */
import assert from 'node:assert/strict';
import { chownSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { installFromConda } from '../../runner/setup.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { installPython, PYTHON } from '../../support/installed-packages.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { outputOf } from '../../support/processes/run.ts';
import type { ServerProcess } from '../../support/processes/server-process.ts';
import { type Deployment, ROOT_LOGIN, SLOW_MS, SYSTEMS, USER, useDeployment } from './deployment.ts';

interface Database {
	readonly program: ServerProcess;
	/** The URL of Patroni's REST API. */
	readonly url: string;
	sql(statement: string): Promise<string>;
}

const PSQL = installFromConda({ name: 'postgresql', version: '18.6', program: 'psql', tests: 'the tests of Patroni' });
const PYTHONPATH = await installPython(join(import.meta.dirname, 'patroni-requirements.txt'));
/** In seconds. The TTL is the shortest that Patroni allows. */
const TIMEOUTS = { ttl: 20, loop_wait: 2, retry_timeout: 9 };
const SLOWLY = { withinMs: SLOW_MS, everyMs: 1_000 };
/** PostgreSQL refuses to run as root. */
const UNPRIVILEGED_ID = 65_534;

async function startPatroni(deployment: Deployment, { name, api }: { readonly name: string; readonly api: 'v2' | 'v3' }): Promise<Database> {
	const [restAddress, sqlAddress] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
	const hosts = (await deployment.urls()).map(({ host }) => host);
	const copyOf = (file: keyof Deployment['tls']): string => deployment.write(`${name}.${file}`, readFileSync(deployment.tls[file], 'utf8'));
	const config = deployment.write(`${name}.yml`, {
		scope: 'test',
		name,
		[api === 'v2' ? 'etcd' : 'etcd3']: { hosts, protocol: 'https', cacert: copyOf('ca'), cert: copyOf('cert'), key: copyOf('key'), ...USER },
		restapi: { listen: restAddress, connect_address: restAddress },
		bootstrap: { dcs: TIMEOUTS, initdb: ['no-sync', 'no-locale'] },
		watchdog: { mode: 'off' },
		postgresql: {
			listen: sqlAddress,
			connect_address: sqlAddress,
			bin_dir: dirname(PSQL),
			data_dir: join(deployment.directory, name),
			pgpass: join(deployment.directory, `${name}.pgpass`),
			authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
			parameters: { unix_socket_directories: deployment.directory, fsync: 'off' },
			basebackup: ['no-sync', { checkpoint: 'fast' }],
		},
	});
	const isRoot = process.getuid?.() === 0;
	if (isRoot) {
		chownSync(deployment.directory, UNPRIVILEGED_ID, UNPRIVILEGED_ID);
	}
	const asUser = isRoot ? ['setpriv', `--reuid=${UNPRIVILEGED_ID}`, `--regid=${UNPRIVILEGED_ID}`, '--clear-groups'] : [];
	const args = ['--chdir', deployment.directory, ...asUser, PYTHON, '-m', 'patroni', config];
	return {
		program: await deployment.launch({ name, command: 'env', args, env: { PYTHONPATH } }),
		url: `http://${restAddress}`,
		sql: (statement) => outputOf(PSQL, ['-XAtc', statement, `postgresql://postgres@${sqlAddress}/postgres`]),
	};
}

async function waitForRole({ url, program }: Database, role: 'primary' | 'replica'): Promise<void> {
	await eventually(async () => (await fetch(`${url}/${role}`, { method: 'HEAD' })).ok, { what: `${program.name} to be the ${role}`, ...SLOWLY });
}

async function assertReplicates({ from, to }: Readonly<Record<'from' | 'to', Database>>, table: string): Promise<void> {
	await waitForRole(from, 'primary');
	await waitForRole(to, 'replica');
	await from.sql(`create table ${table} as select 'replicated'`);
	assert.equal(await eventually(() => to.sql(`table ${table}`), { what: `the table ${table} on the replica`, ...SLOWLY }), 'replicated');
}

for (const [api, system] of (['v2', 'v3'] as const).flatMap((each) => SYSTEMS.map((server) => [each, server] as const))) {
	describe(`applications: Patroni with ${api} on ${system}`, () => {
		const deployment = useDeployment(system, { auth: api });
		let first: Database;
		let second: Database;
		const logged = (pattern: RegExp): readonly string[] => [...first.program.lines, ...second.program.lines].filter((line) => pattern.test(line));

		test(`patroni: ${api}: ${system}: a replica follows the primary`, async () => {
			first = await startPatroni(deployment(), { name: 'first', api });
			await waitForRole(first, 'primary');
			second = await startPatroni(deployment(), { name: 'second', api });
			await assertReplicates({ from: first, to: second }, 'at_start');
		});

		test(`patroni: ${api}: ${system}: the primary is not demoted when the leader is killed`, async () => {
			await deployment().killLeader();
			await delay((TIMEOUTS.ttl + 5) * 1_000);
			assert.deepEqual(logged(/demot|promot/i), []);
			await assertReplicates({ from: first, to: second }, 'after_kill');
		});

		test(`patroni: ${api}: ${system}: a switchover exchanges the roles`, async () => {
			const response = await fetch(`${first.url}/switchover`, { method: 'POST', body: JSON.stringify({ leader: 'first', candidate: 'second' }) });
			assert.equal(response.status, 200, await response.text());
			await assertReplicates({ from: second, to: first }, 'after_switchover');
		});
	});
}

// With v2 auth, followers always forward writes. Only a cluster without auth shows the default routing.
for (const system of SYSTEMS) {
	describe(`applications: Patroni's store class on ${system}`, () => {
		const deployment = useDeployment(system, { auth: 'v2' });

		test(`patroni: v2: ${system}: without auth, a write succeeds at each member`, async () => {
			await deployment().etcdctl(['--username', ROOT_LOGIN, 'auth', 'disable'], '2');
			const { ca: cacert, cert, key } = deployment().tls;
			const hosts = (await deployment().urls()).map(({ host }) => host);
			const section = JSON.stringify({ hosts, protocol: 'https', cacert, cert, key });
			const output = await outputOf(PYTHON, [join(import.meta.dirname, 'patroni-writes.py'), section], { env: { PYTHONPATH } });
			assert.equal(output, 'True\nTrue\nTrue');
		});
	});
}
