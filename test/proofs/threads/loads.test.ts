/** The load that the dashboard reports for each thread must agree with the kernel's figures, whatever kind of work the thread does. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { connect } from 'node:tls';
import type { LoadState } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { eventually } from '../../support/eventually.ts';
import { type Command, Driver } from '../../support/loads/driver.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { OpenStream } from '../../support/monitoring/dashboard-events.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { measureKernelLoad } from './kernel-load.ts';

const TOLERANCE = 0.1;
/** The load runs until it is stopped. */
const ENDLESS = { seconds: 600, warmup: 0 };
const KEYS = { prefix: '/keys/', keys: 5_000, valueBytes: 256 };
const HANDSHAKES_AT_ONCE = 8;

interface Scene {
	readonly member: Member;
	readonly driver: Driver;
	readonly tlsPort: number;
}

/** Starts a load, and returns the function that ends it. */
type StartLoad = (scene: Scene) => () => Promise<unknown>;

function driven(command: Command): StartLoad {
	return ({ driver }) => {
		const running = driver.run({ ...command, ...ENDLESS });
		return async () => {
			driver.stopLoad();
			assert.deepEqual((await running).errors ?? {}, {});
		};
	};
}

function repeated(count: number, request: (scene: Scene) => Promise<unknown>): StartLoad {
	return (scene) => {
		let isRunning = true;
		const loops = Array.from({ length: count }, async () => {
			while (isRunning) {
				await request(scene);
			}
		});
		return () => {
			isRunning = false;
			return Promise.all(loops);
		};
	};
}

async function listAsJson({ member }: Scene): Promise<void> {
	const body = JSON.stringify({ key: btoa('/keys/'), range_end: btoa('/keys0'), sort_target: 'VALUE', sort_order: 'ASCEND' });
	const response = await fetch(`${member.clientUrl}/v3/kv/range`, { method: 'POST', body });
	assert.equal(response.status, 200);
	await response.arrayBuffer();
}

async function handshake({ tlsPort }: Scene): Promise<void> {
	const socket = connect({ host: '127.0.0.1', port: tlsPort, rejectUnauthorized: false });
	await once(socket, 'secureConnect');
	socket.destroy();
}

const LOADS: Readonly<Record<string, StartLoad>> = {
	'an idle member': () => async () => {},
	'gRPC lists': driven({ mode: 'list', ...KEYS, clients: 4 }),
	'sorted JSON lists': repeated(2, listAsJson),
	gets: driven({ mode: 'get', ...KEYS, clients: 100 }),
	'TLS handshakes': repeated(HANDSHAKES_AT_ONCE, handshake),
	puts: driven({ mode: 'put', ...KEYS, clients: 100 }),
	'a lone writer': driven({ mode: 'put', ...KEYS, clients: 1 }),
	'watch fan-out': driven({ mode: 'put', ...KEYS, rate: 300, watchers: 300 }),
};

/** Measures with the kernel for as long as the window of a report, and returns both figures of that time. */
async function compare(member: Member, stream: OpenStream) {
	const reportAfter = async (events: number): Promise<LoadState> => {
		for (let i = 0; i < events; i++) {
			const before = stream.latest;
			await eventually(async () => stream.latest !== before, { what: 'the next event', withinMs: 30_000, everyMs: 20 });
		}
		return stream.latest?.members[0]?.state?.load ?? assert.fail('the report has no load');
	};
	const { seconds } = await reportAfter(7);
	let isDone = false;
	const kernel = measureKernelLoad(member.pid, () => isDone);
	const reported = await reportAfter(Math.round(seconds)).finally(() => {
		isDone = true;
	});
	return { reported, kernel: await kernel };
}

for (const [title, start] of Object.entries(LOADS)) {
	test(`threads: load: with ${title}, each thread reports the kernel's figures within ten points`, async (t) => {
		const [tlsPort = 0] = await freePorts(1);
		const addTlsUrl = (arg: string): string => (arg.startsWith('--listen-client-urls=') ? `${arg},https://127.0.0.1:${tlsPort}` : arg);
		const member = await startMember({ flags: { 'auto-tls': 'true' }, wrap: (command, args) => ({ command, args: args.map(addTlsUrl) }) });
		const [driver, stream] = [new Driver(1, null), new OpenStream(member)];
		t.after(async () => {
			driver.close();
			await stream.close();
			await member.stop();
		});
		await driver.run({ mode: 'connect', endpoints: [member.clientUrl], connections: 8 });
		await driver.run({ mode: 'fill', ...KEYS });
		const stop = start({ member, driver, tlsPort });
		const { reported, kernel } = await compare(member, stream).finally(stop);
		assert.deepEqual(reported.threads.map(({ name }) => name).sort(), kernel.map(({ name }) => name).sort());
		const rows = kernel.flatMap(({ name, working, waitingForCpu, blocked }) => {
			const own = reported.threads.find((thread) => thread.name === name);
			return [
				{ figure: `${name} busy`, own: own.busy, kernel: working + waitingForCpu + blocked },
				{ figure: `${name} working`, own: own.working, kernel: working },
				{ figure: `${name} waiting`, own: own.waitingForCpu, kernel: waitingForCpu },
			];
		});
		const show = (row) => `${row.figure} ${Math.round(100 * row.own)}/${Math.round(100 * row.kernel)}`;
		console.log(`figure: reported/kernel in percent: ${rows.map(show).join(', ')}`);
		assert.deepEqual(rows.filter((row) => !(Math.abs(row.own - row.kernel) <= TOLERANCE)).map(show), []);
	});
}
