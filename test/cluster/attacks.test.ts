/**
 * Runs each network attack against a member that also serves a normal load. No request of the well-behaved clients may fail, the member's memory must
 * stay within the attack's allowance, and the member must still serve afterwards.
 *
 * The slowdown is the clients' p99 latency during the attack, relative to their p99 just before and after it. It is always printed, but asserted only
 * in the full run. The attacker runs in the scheduler's idle class (attack-process.ts), although the kernel's work for its packets still affects the
 * results. A measurement taken while the machine itself is slow is repeated. Such periods are detected from the baseline latency and from a probe
 * that continuously fsyncs a file (machine-probe.ts).
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import type { Attack } from '../support/attacks/attack.ts';
import { AttackProcess } from '../support/attacks/attack-process.ts';
import { ATTACKS } from '../support/attacks/attacks.ts';
import { FairLoad, p99Of } from '../support/attacks/fair-load.ts';
import { MachineProbe } from '../support/attacks/machine-probe.ts';
import { RunningMedian } from '../support/attacks/running-median.ts';
import { delay, eventually } from '../support/eventually.ts';
import { freePorts } from '../support/free-ports.ts';
import { isFullForm } from '../support/full-form.ts';
import { type Member, startMember } from '../support/member.ts';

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
/** Asserted only in the full run, because a few seconds yield too few samples. */
const RATIO_MAX = 2;
const TRIES_MAX = 4;
/** A repeated measurement starts once the machine is fast again, or after this many baselines. */
const BASELINES_MAX = 8;

/** The attacks that slowed the other clients by more than RATIO_MAX. */
const overRatio: string[] = [];
let attacks = 0;
/** Typical p99 latencies without an attack, of the clients and of the fsync probe. */
const usual = new RunningMedian();
const usualPulse = new RunningMedian();

let member: Member;
let attacker: AttackProcess;
let load: FairLoad;
/** Set only in the full run, which compares latencies. */
let pulse: MachineProbe | null = null;
/** The baseline latencies after the previous attack, which also precede the next one. */
let lastBaseline: readonly number[] = [];
let tlsPort: number;

before(async () => {
	[tlsPort = 0] = await freePorts(1);
	member = await startMember({ flags: { 'listen-metrics-urls': `https://127.0.0.1:${tlsPort}`, 'auto-tls': 'true' } });
	for (let i = 0; i < LARGE_KEYS; i++) {
		await member.client.put(`large/${i}`, 'x'.repeat(MEBIBYTE / 4));
	}
	for (let i = 0; i < V2_KEYS; i++) {
		await fetch(`${member.clientUrl}/v2/keys/attacks/${i}`, { method: 'PUT', body: new URLSearchParams({ value: 'x'.repeat(MEBIBYTE / 8) }) });
	}
	attacker = await AttackProcess.start();
	load = new FairLoad(member.clientUrl, {}, PAUSE_MS);
	pulse = isFullForm ? new MachineProbe() : null;
	lastBaseline = await measureBaseline();
});

after(async () => {
	console.log(
		`figure: p99 of other clients more than doubled in ${overRatio.length} of ${attacks} attacks of ${SECONDS} s: ${overRatio.join(', ') || 'none'}`,
	);
	await load.stop();
	await pulse?.stop();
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
	pulse?.take();
	await delay(BASELINE_MS);
	await eventually(() => load.requests >= BASELINE_REQUESTS, { what: 'the clients to be served', withinMs: 120_000 });
	const latencies = await load.take();
	usual.add(p99Of(latencies));
	usualPulse.add(p99Of(pulse?.take() ?? []));
	return latencies;
}

/** Repeats the baseline measurement until the machine is no longer slow. */
async function measureBaselineWhenFast(): Promise<readonly number[]> {
	let latencies = await measureBaseline();
	for (let baselines = 1; usual.isSlow(p99Of(latencies)) && baselines < BASELINES_MAX; baselines++) {
		latencies = await measureBaseline();
	}
	return latencies;
}

/** Returns the peak memory usage over the next `seconds`. */
async function watchMemory(seconds: number): Promise<number> {
	let peak = 0;
	for (const end = performance.now() + 1_000 * seconds; performance.now() < end; ) {
		peak = Math.max(peak, anonymousBytes());
		await delay(SAMPLE_MS);
	}
	return peak;
}

interface Measured {
	/** The clients' p99 latency during the attack, divided by their baseline p99. */
	readonly ratio: number;
	/** Growth of the member's memory, in bytes. */
	readonly growth: number;
	/** True if the latency was high while the machine itself was slow, so the result is inconclusive. */
	readonly isInconclusive: boolean;
}

async function measure(name: string, listener: Attack['listener'], before: readonly number[]): Promise<Measured> {
	const ports = { client: Number(new URL(member.clientUrl).port), peer: Number(new URL(member.peerUrl).port), tls: tlsPort };
	const earlier = anonymousBytes();
	const { timeouts } = load;
	pulse?.take();
	attacker.attack(name, ports[listener]);
	const growth = (await watchMemory(SECONDS)) - earlier;
	const requests = load.requests;
	// Sampled while the attack is still running, so that requests in flight count too.
	const p99 = await load.takeP99();
	const pulseMs = p99Of(pulse?.take() ?? []);
	const { opened, cut, sentBytes } = await attacker.stop();
	const after = await measureBaseline();
	lastBaseline = after;
	const p99Baseline = p99Of([...before, ...after]);
	const ratio = p99 / p99Baseline;
	const isMachineSlow = [before, after].some((each) => usual.isSlow(p99Of(each))) || usualPulse.isSlow(pulseMs);
	const figures = [
		`p99 ${p99Baseline.toFixed(1)} ms before and after, ${p99.toFixed(1)} ms during, ${ratio.toFixed(1)} times (${requests} requests, ${load.timeouts - timeouts} timed out)`,
		`${Math.round(growth / MEBIBYTE)} MiB more`,
		`${opened} connections, ${cut} cut off, ${(sentBytes / MEBIBYTE).toFixed(1)} MiB sent`,
	];
	if (isFullForm) {
		figures.push(`fsync probe ${pulseMs.toFixed(1)} ms, usually ${usualPulse.median.toFixed(1)}`);
	}
	console.log(`figure: ${name}: ${figures.join('; ')}`);
	return { ratio, growth, isInconclusive: isMachineSlow && (ratio > RATIO_MAX || p99 > RATIO_MAX * usual.median) };
}

if (process.platform === 'linux') {
	for (const [name, { threat, listener, growthMaxBytes }] of Object.entries(ATTACKS)) {
		test(`cluster: attack: ${threat}: ${name}: other clients are served, memory is bounded, and the member survives`, async () => {
			const failures = load.failures.length;
			let { ratio, growth, isInconclusive } = await measure(name, listener, isFullForm ? await measureBaseline() : lastBaseline);
			for (let tries = 1; isFullForm && isInconclusive && tries < TRIES_MAX; tries++) {
				({ ratio, growth, isInconclusive } = await measure(name, listener, await measureBaselineWhenFast()));
			}
			attacks += 1;
			if (ratio > RATIO_MAX) {
				overRatio.push(`${name} ${ratio.toFixed(1)}`);
			}
			console.log(`progress: ${attacks} of ${Object.keys(ATTACKS).length} attacks, ${ratio.toFixed(1)} times`);
			assert.deepEqual(load.failures.slice(failures), []);
			assert.ok(growth < growthMaxBytes, `memory grew by ${growth} bytes`);
			assert.equal((await fetch(`${member.clientUrl}/health`)).status, 200);
			assert.ok(!isFullForm || ratio <= RATIO_MAX, `the p99 of other clients is ${ratio.toFixed(1)} times the baseline`);
		});
	}
}
