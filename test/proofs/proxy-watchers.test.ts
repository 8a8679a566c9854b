/**
 * Runs 100,000 watchers of 1,000 keys on one proxy (npm run prove -- proxy-watchers). Measures how long an event takes to reach all its watchers and
 * the memory per watcher, compared with etcd's proxy in front of the same member.
 */
import assert from 'node:assert/strict';
import { delay } from '../support/eventually.ts';
import { buildEtcd } from '../support/from-etcd/etcd-from-go.ts';
import { fullTest } from '../support/full-form.ts';
import { buildDriver, Driver, type Latency } from '../support/loads/driver.ts';
import { startMember } from '../support/members/member.ts';
import { type ProxyProcess, startEtcdProxy, startProxy } from '../support/members/proxies.ts';
import { usageOf } from '../support/processes/usage.ts';

const WATCHERS = Number(process.env['WATCHERS'] ?? 100_000);
const KEYS = 1_000;
/** Time for the garbage from creating the watchers to be released. */
const SETTLE_MS = 8_000;
/** etcd's proxy may close a stream while it creates this many watchers. */
const ATTEMPTS_MAX = 3;

interface Measured {
	readonly watcherBytes: number;
	readonly wholeBytes: number;
	/** Latencies in a closed loop: each put starts once all watchers have received the previous one. */
	readonly single: Latency;
}

function residentBytes({ pid }: ProxyProcess): number {
	const { anonymousMiB, fileMiB } = usageOf([pid]);
	return (anonymousMiB + fileMiB) * 2 ** 20;
}

async function measureWithRetries(start: () => Promise<ProxyProcess>): Promise<Measured> {
	for (let attempt = 1; ; attempt++) {
		const proxy = await start();
		try {
			return await measure(proxy);
		} catch (error) {
			if (attempt === ATTEMPTS_MAX) {
				throw error;
			}
		} finally {
			await proxy.kill();
		}
	}
}

async function measure(proxy: ProxyProcess): Promise<Measured> {
	const before = residentBytes(proxy);
	const driver = new Driver(1, null);
	const endpoints = [proxy.address];
	const puts = { mode: 'fleet-puts', clients: 1, awaitsEvents: true, valueBytes: 256 } as const;
	try {
		await driver.run({ mode: 'fleet', endpoints, prefix: 'bench/00', keys: KEYS, watchers: WATCHERS, perStream: 100, connections: 100 });
		await delay(SETTLE_MS);
		const resident = residentBytes(proxy);
		await driver.run({ mode: 'connect', endpoints, connections: 1 });
		await driver.run({ ...puts, seconds: 2 });
		const { event: single } = await driver.run({ ...puts, seconds: 10 });
		return { watcherBytes: (resident - before) / WATCHERS, wholeBytes: resident / WATCHERS, single };
	} finally {
		driver.close();
	}
}

fullTest("proxy: watchers: an event reaches all its watchers, with less memory than etcd's proxy", async () => {
	buildDriver();
	const member = await startMember();
	const etcd = await buildEtcd();
	const endpoints = [member.clientUrl];
	const results = new Map<string, Measured>();
	try {
		for (const [name, start] of [
			['quorate', () => startProxy({ endpoints })],
			['etcd', () => startEtcdProxy({ endpoints }, etcd)],
		] as const) {
			const measured = await measureWithRetries(start);
			results.set(name, measured);
			const { p50, p99, max } = measured.single;
			const times = [p50, p99, max].map((milliseconds) => `${milliseconds.toFixed(1)} ms`).join(' / ');
			const memory = `${Math.round(measured.watcherBytes)} bytes per watcher, ${Math.round(measured.wholeBytes)} with the process`;
			console.log(`figure: ${name}: ${memory}; an event to its watchers (p50 / p99 / max): ${times}`);
		}
	} finally {
		await member.kill();
		member.client.close();
	}
	const [own, other] = [results.get('quorate'), results.get('etcd')];
	assert.ok(own !== undefined && other !== undefined);
	assert.ok(own.watcherBytes <= other.watcherBytes && own.wholeBytes <= other.wholeBytes, "etcd's proxy uses less memory");
});
