/**
 * Runs each network attack against a member that also serves a normal load. No request of the well-behaved clients may fail, the member's memory must
 * stay within the attack's allowance, and the member must still serve afterwards.
 *
 * The clients' p99 latency is printed, but not asserted: a member does not promise low latency under an attack.
 */
// Tier: extended
// Placement: own
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import type { Attack } from '../../support/attacks/attack.ts';
import { AttackProcess } from '../../support/attacks/attack-process.ts';
import { ATTACKS } from '../../support/attacks/attacks.ts';
import { FairLoad, p99Of } from '../../support/attacks/fair-load.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';

const SECONDS = Number(process.env['ATTACK_SECONDS'] ?? '0.1');
/** Attackers request these keys thousands of times. Even in the short run, the responses exceed what a member could buffer. */
const LARGE_KEYS = isFullForm ? 40 : 8;
const V2_KEYS = isFullForm ? 20 : 4;
const MEBIBYTE = 2 ** 20;
const SAMPLE_MS = 50;
/** Minimum duration and request count of the baseline before and after each attack. The p99 of a small sample is noise. */
const BASELINE_MS = 250 * SECONDS;
const BASELINE_REQUESTS = isFullForm ? 300 : 8;
/** Pause between two requests of each well-behaved client in the short run. Some requests are still in flight at all times. */
const PAUSE_MS = 40;
/** Needs memory from both pools. */
const LARGE_VALUE = 'x'.repeat(MEBIBYTE / 4);
const RECOVERY_MS = 60_000;

let member: Member;
let attacker: AttackProcess;
let load: FairLoad;
/** The baseline latencies after the previous attack, which also precede the next one. */
let lastBaseline: readonly number[] = [];
let tlsPort: number;

before(async () => {
	[tlsPort = 0] = await freePorts(1);
	member = await startMember({
		flags: { 'listen-metrics-urls': `https://127.0.0.1:${tlsPort}`, 'auto-tls': 'true', 'memory-budget': String(128 * MEBIBYTE) },
	});
	for (let i = 0; i < LARGE_KEYS; i++) {
		await member.client.put(`large/${i}`, 'x'.repeat(MEBIBYTE / 4));
	}
	for (let i = 0; i < V2_KEYS; i++) {
		await fetch(`${member.clientUrl}/v2/keys/attacks/${i}`, { method: 'PUT', body: new URLSearchParams({ value: 'x'.repeat(MEBIBYTE / 8) }) });
	}
	attacker = await AttackProcess.start();
	load = new FairLoad(member.clientUrl, {}, PAUSE_MS);
	lastBaseline = await measureBaseline();
});

after(async () => {
	await load.stop();
	attacker.end();
	member.client.close();
	await member.kill();
});

/** Excludes mapped files: those are the store's pages, which the kernel can reclaim. */
function anonymousBytes(): number {
	return 1_024 * Number(/RssAnon:\s+(\d+) kB/.exec(readFileSync(`/proc/${member.pid}/status`, 'utf8'))?.[1]);
}

/** Measures the clients' latencies without an attack. */
async function measureBaseline(): Promise<readonly number[]> {
	await load.take();
	await delay(BASELINE_MS);
	await eventually(() => load.requests >= BASELINE_REQUESTS, { what: 'the clients to be served', withinMs: 120_000 });
	return load.take();
}

/** Returns the peak memory usage over the next `seconds`. */
async function watchMemory(seconds: number): Promise<number> {
	let peak = 0;
	for (const end = performance.now() + 1_000 * seconds; performance.now() < end;) {
		peak = Math.max(peak, anonymousBytes());
		await delay(SAMPLE_MS);
	}
	return peak;
}

/** Returns the growth of the member's memory, in bytes. */
async function measure(name: string, listener: Attack['listener'], before: readonly number[]): Promise<number> {
	const ports = { client: Number(new URL(member.clientUrl).port), peer: Number(new URL(member.peerUrl).port), tls: tlsPort };
	const earlier = anonymousBytes();
	const { timeouts } = load;
	attacker.attack(name, ports[listener]);
	const growth = (await watchMemory(SECONDS)) - earlier;
	const requests = load.requests;
	// Sampled while the attack is still running, so that requests in flight count too.
	const p99 = await load.takeP99();
	const { opened, cut, sentBytes } = await attacker.stop();
	const after = await measureBaseline();
	lastBaseline = after;
	const p99Baseline = p99Of([...before, ...after]);
	const ratio = p99 / p99Baseline;
	const figures = [
		`p99 ${p99Baseline.toFixed(1)} ms before and after, ${p99.toFixed(1)} ms during, ${ratio.toFixed(1)} times (${requests} requests, ${load.timeouts - timeouts} timed out)`,
		`${Math.round(growth / MEBIBYTE)} MiB more`,
		`${opened} connections, ${cut} cut off, ${(sentBytes / MEBIBYTE).toFixed(1)} MiB sent`,
	];
	console.log(`figure: ${name}: ${figures.join('; ')}`);
	return growth;
}

if (process.platform === 'linux') {
	for (const [name, { threat, listener, growthMaxBytes }] of Object.entries(ATTACKS)) {
		test(`cluster: attack: ${threat}: ${name}: other clients are served, memory is bounded, and the member recovers`, async () => {
			const failures = load.failures.length;
			const growth = await measure(name, listener, lastBaseline);
			console.log(`progress: ${Object.keys(ATTACKS).indexOf(name) + 1} of ${Object.keys(ATTACKS).length} attacks`);
			assert.deepEqual(load.failures.slice(failures), []);
			assert.ok(growth < growthMaxBytes, `memory grew by ${growth} bytes`);
			assert.equal((await fetch(`${member.clientUrl}/health`)).status, 200);
			await member.client.put('recovered', LARGE_VALUE, RECOVERY_MS);
			assert.ok((await member.client.get('recovered', { deadlineMs: RECOVERY_MS })) === LARGE_VALUE);
		});
	}
}
