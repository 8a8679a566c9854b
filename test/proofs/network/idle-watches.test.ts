/** Idle watches of clients that send no keepalives must survive an outage. The watches have different ages, so one outage hits each at another time. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { Client, credentials } from '@grpc/grpc-js';
import { isolate } from '../../helm/network.ts';
import { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { startMember } from '../../support/members/member.ts';
import { startGateway, startProxy } from '../../support/members/proxies.ts';

isolate();

const OUTAGE_MS = 20_000;
const APART_MS = 4_000;
/** The ages span more than two keepalive periods. */
const AGES = 18;
const KEY = Buffer.from('idle');
const DROP_ALL = 'table inet outage {\nchain input {\ntype filter hook input priority 0; policy drop\n}\n}\n';
const PYTHON_WATCH = `
import sys, urllib.request
for line in urllib.request.urlopen(sys.argv[1] + '/v3/watch', b'{"create_request": {"key": "${KEY.toString('base64')}"}}'):
    print(line.decode().strip(), flush=True)`;

/** Resolves once the watch exists. Calls `arrived` at its first event. */
type Watch = (t: TestContext, url: string, arrived: () => void) => Promise<void>;

const jsonWatch: Watch = async (t, url, arrived) => {
	const python = spawn('python3', ['-c', PYTHON_WATCH, url], { env: { PATH: process.env['PATH'] } });
	t.after(() => python.kill());
	const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
	assert.match(String((await lines.next()).value), /"created":true/);
	void lines.next().then(({ value }) => String(value).includes('"events"') && arrived());
};

const grpcWatch: Watch = async (t, url, arrived) => {
	const client = new Client(new URL(url).host, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
	const stream = new WatchStreamClient(client);
	t.after(() => {
		stream.cancel();
		client.close();
	});
	stream.create({ key: KEY });
	assert.ok((await stream.next()).created);
	stream.next().then(
		({ events }) => events.length === 1 && arrived(),
		() => {},
	);
};

test('network: idle watches: the next event arrives after an outage of 20 s, directly and through each proxy', async (t) => {
	const member = await startMember();
	const endpoints = [member.clientUrl];
	const [gateway, proxy] = await Promise.all([startGateway({ endpoints }), startProxy({ endpoints })]);
	t.after(() => Promise.all([member.client.close(), member.kill(), gateway.kill(), proxy.kill()]));
	const routes = [
		[member, jsonWatch],
		[member, grpcWatch],
		[gateway, jsonWatch],
		[gateway, grpcWatch],
		[proxy, grpcWatch],
	] as const;
	const waiting = new Set<string>();
	for (let age = AGES; age > 0; age--) {
		const opened = routes.map(([server, watch]) => {
			const name = `${watch.name} at ${server.name}, idle for ${age * APART_MS} ms`;
			waiting.add(name);
			return watch(t, server.clientUrl, () => waiting.delete(name));
		});
		await Promise.all([...opened, delay(APART_MS)]);
	}

	// The outage also separates the proxies from the member.
	execFileSync('nft', ['-f', '-'], { input: DROP_ALL });
	await assert.rejects(fetch(`${member.clientUrl}/version`, { signal: AbortSignal.timeout(100) }));
	await delay(OUTAGE_MS);
	execFileSync('nft', ['delete table inet outage']);

	await member.client.put(KEY.toString(), 'after');
	await eventually(() => waiting.size === 0, { what: 'the events', withinMs: 30_000 }).catch(() => {});
	console.log(`figure: ${waiting.size} of ${AGES * routes.length} watches missed the event`);
	assert.deepEqual([...waiting], []);
});
