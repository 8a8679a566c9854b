/** Runs two RabbitMQ nodes that find each other through etcd peer discovery, and the plugin's client eetcd. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { unpackRabbitMq } from '../../support/installed-packages.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { outputOf } from '../../support/processes/run.ts';
import type { ServerProcess } from '../../support/processes/server-process.ts';
import { type Deployment, SLOW_MS, SYSTEMS, USER, useDeployment } from './deployment.ts';

const RABBITMQ_HOME = await unpackRabbitMq();
const ERL_LIBS = join(RABBITMQ_HOME, 'plugins');
/** One scheduler that does not spin, and no listener beyond loopback. */
const ERL_FLAGS = '+S 1 +sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}';
const [EPMD_PORT] = await freePorts(1);
const EPMD = { ERL_EPMD_ADDRESS: '127.0.0.1', ERL_EPMD_PORT: String(EPMD_PORT) };

async function startNode(deployment: Deployment, name: string): Promise<ServerProcess> {
	const { ca, cert, key } = deployment.tls;
	const discovery = {
		...Object.fromEntries((await deployment.urls()).map(({ host }, i) => [`endpoints.${i + 1}`, host])),
		...USER,
		'ssl_options.cacertfile': ca,
		'ssl_options.certfile': cert,
		'ssl_options.keyfile': key,
	};
	const config = [
		'listeners.tcp = none',
		'cluster_formation.peer_discovery_backend = etcd',
		...Object.entries(discovery).map(([option, value]) => `cluster_formation.etcd.${option} = ${value}`),
	];
	const env = {
		...EPMD,
		ERL_FLAGS,
		ERL_LIBS,
		ERL_CRASH_DUMP_SECONDS: '0',
		RABBITMQ_HOME,
		RABBITMQ_NODENAME: `${name}@localhost`,
		RABBITMQ_DIST_PORT: String((await freePorts(1))[0]),
		RABBITMQ_CONFIG_FILE: deployment.write(`${name}.conf`, `${config.join('\n')}\n`),
		RABBITMQ_ENABLED_PLUGINS_FILE: deployment.write(`${name}.plugins`, '[rabbitmq_peer_discovery_etcd].\n'),
		RABBITMQ_PLUGINS_DIR: ERL_LIBS,
		RABBITMQ_LOGS: '-',
		SYS_PREFIX: deployment.directory,
	};
	// The script rabbitmq-server would run the VM as a child, which outlives a kill.
	const node = await deployment.launch({ name, command: 'erl', args: ['-noinput', '-boot', 'start_sasl', '-s', 'rabbit', 'boot'], env });
	const isDone = (): boolean => !node.isRunning || node.lines.some((line) => line.includes('Server startup complete'));
	await eventually(isDone, { what: `${name} to start`, withinMs: SLOW_MS, everyMs: 500 });
	assert.ok(node.isRunning, `${name} has exited`);
	return node;
}

async function registeredNodes(deployment: Deployment): Promise<readonly string[]> {
	return (await deployment.etcdctl(['get', '/rabbitmq/discovery/', '--prefix', '--keys-only'])).match(/\w+(?=@localhost)/g) ?? [];
}

for (const system of SYSTEMS) {
	describe(`applications: RabbitMQ on ${system}`, () => {
		// eetcd calls Status before it logs in. etcd 3.7 and quorate allow that only with a named certificate.
		const deployment = useDeployment(system, { auth: 'v3', commonName: USER.username });
		let first: ServerProcess;

		test(`rabbitmq: ${system}: the first node registers`, async () => {
			await deployment().launch({ name: 'epmd', command: 'epmd', args: ['-d'], env: EPMD });
			first = await startNode(deployment(), 'first');
			assert.deepEqual(await registeredNodes(deployment()), ['first']);
		});

		test(`rabbitmq: ${system}: a second node joins the first after the leader is killed`, async () => {
			await deployment().killLeader();
			await startNode(deployment(), 'second');
			await first.waitForLog('rabbit on node second@localhost up');
		});

		for (const [name, events] of Object.entries({ burst: 200, resumed: 50 })) {
			test(`eetcd: ${system}: ${name}: all ${events} events arrive`, async () => {
				const [leader] = await deployment().urls();
				const { ca, cert, key } = deployment().tls;
				const args = [
					join(import.meta.dirname, '../framing/eetcd-watch.escript'),
					leader?.port ?? '',
					name,
					ca,
					cert,
					key,
					USER.username,
					USER.password,
				];
				assert.equal(await outputOf('escript', args, { cwd: deployment().directory, env: { ERL_FLAGS, ERL_LIBS } }), String(events));
			});
		}
	});
}
