/**
 * The tests for a reverse proxy that terminates TLS and HTTP/2, and spreads the calls of one connection over all members. A token from one member
 * is therefore used at once on the next.
 */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import type { Command } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { outputOf } from '../../support/processes/run.ts';
import type { ServerProcess } from '../../support/processes/server-process.ts';
import { type Deployment, ROOT_LOGIN, type System, useDeployment } from './deployment.ts';

export interface ReverseProxy {
	readonly name: string;
	/** True if, even with etcd, a watch on a killed member goes silent behind this proxy. The test then opens new watches after the kill. */
	readonly needsNewWatches?: true;
	/** Writes the configuration, and returns the command that runs the proxy. Addresses have the form host:port. */
	configure(deployment: Deployment, addresses: { readonly listen: string; readonly members: readonly string[] }): Command;
}

const LARGE_VALUES = Array.from({ length: 6 }, () => randomBytes(750_000).toString('base64'));
const DIGEST_BYTES = 32;

/** Runs etcdctl through the proxy. */
class ProxyClient {
	readonly #deployment: Deployment;
	readonly #flags: readonly string[];

	constructor(deployment: Deployment, address: string) {
		this.#deployment = deployment;
		this.#flags = [
			`--endpoints=https://${address}`,
			`--cacert=${deployment.tls.ca}`,
			`--user=${ROOT_LOGIN}`,
			'--dial-timeout=20s',
			'--command-timeout=60s',
		];
	}

	run(args: readonly string[], input = ''): Promise<string> {
		return outputOf('etcdctl', [...this.#flags, ...args], { input });
	}

	launch(args: readonly string[]): Promise<ServerProcess> {
		return this.#deployment.launch({ name: `etcdctl ${args[0]}`, command: 'etcdctl', args: [...this.#flags, ...args], env: {} });
	}
}

export function describeReverseProxy(proxy: ReverseProxy, system: System): void {
	describe(`applications: ${proxy.name} in front of ${system}`, () => {
		const deployment = useDeployment(system, { auth: 'v3' });
		const topic = `${proxy.name}: ${system}`;
		let client: ProxyClient;

		before(async () => {
			const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
			const members = (await deployment().urls()).map(({ host }) => host);
			await deployment().launch({ name: proxy.name, ...proxy.configure(deployment(), { listen, members }), env: {} });
			client = new ProxyClient(deployment(), listen);
			await eventually(() => client.run(['get', 'any']), { what: `${proxy.name} to serve` });
		});

		test(`${topic}: values of 1 MB are written and listed`, async () => {
			for (const [i, value] of LARGE_VALUES.entries()) {
				await client.run(['put', `large/${i}`], value);
			}
			assert.ok((await client.run(['get', 'large/', '--prefix', '--print-value-only'])) === LARGE_VALUES.join('\n'), 'the values differ');
		});

		test(`${topic}: a watch receives a history of large values, and then a new event`, async () => {
			const watch = await client.launch(['watch', 'large/', '--prefix', '--rev=1']);
			await client.run(['put', 'large/last', 'the last value']);
			await watch.waitForLog('the last value');
			await watch.kill();
			const received = watch.lines.splice(0).map((line) => LARGE_VALUES.indexOf(line));
			assert.deepEqual(
				received.filter((index) => index >= 0),
				[...LARGE_VALUES.keys()],
			);
		});

		test(`${topic}: a snapshot arrives complete`, async () => {
			const file = join(deployment().directory, 'snapshot.db');
			await client.run(['snapshot', 'save', file]);
			const bytes = readFileSync(file);
			assert.deepEqual(createHash('sha256').update(bytes.subarray(0, -DIGEST_BYTES)).digest(), bytes.subarray(-DIGEST_BYTES));
			assert.ok(
				LARGE_VALUES.every((value) => bytes.includes(value)),
				'a value is missing',
			);
		});

		test(`${topic}: watches and lease renewals continue when the leader is killed`, () => assertStreamsSurvive(deployment(), client, proxy));
	});
}

async function assertStreamsSurvive(deployment: Deployment, client: ProxyClient, proxy: ReverseProxy): Promise<void> {
	// Round robin puts one of three successive streams on the leader.
	const launchThree = async (args: readonly string[]) => [await client.launch(args), await client.launch(args), await client.launch(args)];
	await client.run(['put', 'watched', 'value before']);
	const openWatches = () => launchThree(['watch', 'watched', '--rev=1']);
	const earlier = await openWatches();
	const [, lease = ''] = (await client.run(['lease', 'grant', '12'])).split(' ');
	const renewers = await launchThree(['lease', 'keep-alive', lease]);

	await deployment.killLeader();
	const renewalsOf = ({ lines }: ServerProcess): number => lines.filter((line) => line.includes('keepalived')).length;
	const renewed = renewers.map((renewer) => {
		const count = renewalsOf(renewer);
		return eventually(() => renewalsOf(renewer) > count, { what: 'a renewal under the new leader' });
	});
	await Promise.all(renewed);
	const watches = proxy.needsNewWatches === true ? await openWatches() : earlier;
	await deployment.etcdctl(['put', 'watched', 'value after', '--lease', lease]);
	for (const watch of watches) {
		await watch.waitForLog('value after');
		assert.deepEqual(
			watch.lines.filter((line) => line.startsWith('value')),
			['value before', 'value after'],
		);
	}
}
