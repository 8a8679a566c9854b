/** The verdicts of `quorate bench --compare`, on seeded latencies with correlation, pauses and drift. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chartPage } from '../../../../src/admin/ctl/bench/chart.ts';
import { compare } from '../../../../src/admin/ctl/bench/comparison.ts';
import { ratioInterval } from '../../../../src/admin/ctl/bench/rank-test.ts';
import { reportLines } from '../../../../src/admin/ctl/bench/report.ts';
import { parseResult, type Result, type Step } from '../../../../src/admin/ctl/bench/result.ts';
import { SeededRandom } from '../../../../src/base/random.ts';
import { compared, resultOfRows, resultWith, rowWith, SECONDS } from './bench-fixture.ts';

const NAMES = ['m1', 'm2', 'm3'];
const RATE = 20;
const PAIRS = 40;
const KINDS = ['put', 'get', 'serializableGet', 'renew', 'watch'] as const;

/**
 * Simulates a default run. The logarithm of a latency has a drift of up to 10 % for the whole run, a slow part that stays correlated for about a
 * second, and a part of its own. One request in 300 begins a pause of up to 300 ms. `putFactor` changes only the puts.
 */
function simulate(random: SeededRandom, putFactor = 1): Result {
	const uniform = (): number => (random.below(2 ** 30) + 0.5) / 2 ** 30;
	const normal = (): number => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
	const drift = 0.9 + 0.2 * uniform();
	const latenciesOf = (median: number): readonly number[] => {
		let slow = normal();
		let pause = 0;
		return Array.from({ length: RATE * SECONDS }, () => {
			slow = 0.95 * slow + Math.sqrt(1 - 0.95 ** 2) * normal();
			pause = random.below(300) === 0 ? 300 * uniform() : Math.max(0, pause - 1_000 / RATE);
			return drift * median * Math.exp(0.25 * slow + 0.3 * normal()) + pause;
		});
	};
	const rows = KINDS.flatMap((kind) => NAMES.map((name) => rowWith(name, kind, ...latenciesOf(kind === 'put' ? 10 * putFactor : 10))));
	return resultOfRows(NAMES, rows);
}

function withStep(result: Result, fields: Partial<Step>): Result {
	return { ...result, steps: result.steps.map((step) => ({ ...step, ...fields })) };
}

function withSettings(...settings: readonly Readonly<Record<string, string>>[]): Result {
	const result = resultWith(NAMES, 5);
	return { ...result, members: result.members.map((member, i) => ({ ...member, settings: settings[i] ?? settings[0], hasAllSettings: true })) };
}

function textOf(result: Result, earlier: Result): string {
	return reportLines(compared(result, earlier), earlier).join('\n').replace(/ +/g, ' ');
}

const BEHIND = { generator: { requests: 100, late: 2, delayMax: 4_000 } };

test('bench: rank test: the interval has the critical values of the published tables', () => {
	const before = Array.from({ length: 10 }, (_, i) => 1 + i / 100);
	const after = Array.from({ length: 10 }, (_, i) => 2 ** i);
	const ratios = after.flatMap((a) => before.map((b) => a / b)).sort((a, b) => a - b);
	// For two samples of ten, a two-sided test rejects up to U = 23 at 5 %, and up to U = 16 at 1 %.
	assert.deepEqual(ratioInterval({ before, after }, 0.05), { low: ratios[23], high: ratios[99 - 23] });
	assert.deepEqual(ratioInterval({ before, after }, 0.01), { low: ratios[16], high: ratios[99 - 16] });
	assert.equal(ratioInterval({ before: [1, 2, 3], after: [7, 8, 9] }, 0.05), null);
});

test('bench: compare: unchanged runs have no difference', () => {
	const random = new SeededRandom(1);
	const verdicts = Array.from({ length: PAIRS }, () => compare(simulate(random), simulate(random)).verdict);
	assert.deepEqual(verdicts, Array(PAIRS).fill('no difference'));
});

for (const [factor, verdict] of [
	[0.4, 'faster'],
	[2.5, 'slower'],
] as const) {
	test(`bench: compare: puts that take ${factor} times as long are ${verdict}, and no other request is`, () => {
		const random = new SeededRandom(2);
		for (let pair = 0; pair < PAIRS / 4; pair++) {
			const comparison = compare(simulate(random, factor), simulate(random));
			const found = new Set(comparison.differences.filter((each) => each.verdict !== 'noise').map(({ request }) => request));
			assert.deepEqual([comparison.verdict, [...found]], [verdict, ['put']]);
		}
	});
}

test("bench: compare: a change that the generator's own CPU time shares is drift of the machine", () => {
	const run = ([latency, cpuMilliseconds]) =>
		withStep(resultWith(NAMES, latency), { generator: { requests: 100, late: 0, delayMax: 0, cpuMilliseconds } });
	const verdictOf = (before, now) => compare(run(now), run(before)).verdict;
	assert.deepEqual(
		[verdictOf([10, 1], [17, 1.5]), verdictOf([17, 1.5], [10, 1]), verdictOf([10, 1], [20, 1.5]), verdictOf([17, 1], [10, 1.5])],
		['no difference', 'no difference', 'slower', 'faster'],
	);
});

test('bench: compare: a p99 is not slower if only its batches are', () => {
	const run = (slowest) => {
		const latencies = Array.from({ length: 10 }, (_, batch) => [...Array(20).fill(1), slowest(batch)]).flat();
		return resultOfRows(['m1'], [rowWith('m1', 'put', ...latencies)]);
	};
	const earlier = run((batch) => (batch < 3 ? 30 : 3));
	const { differences } = compare(
		run(() => 33),
		earlier,
	);
	assert.equal(differences.find(({ percentile }) => percentile === 'p99').verdict, 'noise');
});

test('bench: compare: steady runs differ only beyond the margins for drift', () => {
	const verdictOf = (before: number, now: number) => compare(resultWith(NAMES, now), resultWith(NAMES, before)).verdict;
	assert.deepEqual(
		[verdictOf(10, 12), verdictOf(10, 13), verdictOf(0.2, 0.4), verdictOf(0.2, 0.6)],
		['no difference', 'slower', 'no difference', 'slower'],
	);
});

test("bench: compare: a difference that the generator's delay explains is noise", () => {
	const delayed = withStep(resultWith(NAMES, 6), { generator: { requests: 100, late: 0, delayMax: 4, delays: { p50: 3, p99: 4 } } });
	assert.equal(compare(delayed, resultWith(NAMES, 1)).verdict, 'no difference');
});

test('bench: compare: a gain and a loss are mixed, and failed requests are a loss', () => {
	const run = (put: number, get: number) =>
		resultOfRows(['m1'], [rowWith('m1', 'put', ...Array(30).fill(put)), rowWith('m1', 'get', ...Array(30).fill(get))]);
	const text = textOf(run(2, Number.POSITIVE_INFINITY), run(8, 1));
	assert.match(text, /^Mixed: 2 of 4 figures improved by more than the noise, and 2 got worse\.$/m);
	assert.match(text, /^put m1 \(leader\) p50 8\.00 2\.00 -75 % -75 % to -75 % faster$/m);
	assert.match(text, /^linearizable get m1 \(leader\) p99 1\.00 failed failed failed to failed slower$/m);
});

test('bench: compare: a member is compared with itself, unless its role has changed', () => {
	const { differences } = compare(resultWith(['m3', 'm1', 'm2'], 1), resultWith(NAMES, 1));
	const pairs = new Set(differences.map(({ member, earlierMember }) => `${earlierMember} ${member}`));
	assert.deepEqual([...pairs], ['m1 m3', 'm3 m1', 'm2 m2']);
});

test('bench: compare: the settings that differ are named, by member if the members disagree', () => {
	const before = withSettings({ 'api-workers': '1', placement: 'own', cores: '0' });
	const now = withSettings({ 'api-workers': '4', placement: 'own', cores: '0' }, { 'api-workers': '4', placement: 'single', cores: '0' });
	assert.match(textOf(now, before), /^Settings that differ: api-workers from 1 to 4; placement from own to m1=own m2=single m3=own\.$/m);
	assert.match(textOf(before, before), /^No setting of the members differs\.$/m);
});

test('bench: compare: unknown settings are not reported as equal', () => {
	const text = textOf(withSettings({ cores: '0' }), resultWith(NAMES, 5));
	assert.match(text, /^Not all settings were recorded in the earlier run\./m);
	assert.doesNotMatch(text, /No setting/);
});

test('bench: compare: another load and another leader are named', () => {
	const load = { connections: 8, watchers: 1, requests: ['put', 'get', 'serializableGet', 'renew'], listKeys: 0 } as const;
	const text = textOf({ ...resultWith(['m2', 'm1', 'm3'], 5), load }, resultWith(NAMES, 5));
	assert.match(text, /^The clusters differ: leader from m1 to m2\.\nThe loads differ: --connections from 1 to 8\.$/m);
});

test('bench: compare: if the generator fell behind in either run, there is no verdict, and every chart is marked', () => {
	const [good, bad] = [resultWith(NAMES, 100), withStep(resultWith(NAMES, 5_000), BEHIND)];
	for (const [now, earlier, which] of [
		[bad, good, 'this run'],
		[good, bad, 'the earlier run'],
	] as const) {
		const page = chartPage(compared(now, earlier), earlier);
		assert.ok(page.includes(`<h1>No verdict: the load generator fell behind in ${which}.</h1>`));
		assert.equal(page.match(/class="title"[^>]*>UNRELIABLE/g)?.length, page.match(/<svg/g)?.length);
		assert.doesNotMatch(textOf(now, earlier), /faster|slower|noise/i);
	}
});

test('bench: a run whose highest rate was that of the generator has no verdict', () => {
	const [first] = resultWith(NAMES, 5).steps;
	const [last] = withStep(resultWith(NAMES, 500), BEHIND).steps;
	const lines = reportLines({ ...resultWith(NAMES, 5), limitMilliseconds: 50, steps: [first, last] }, null);
	assert.ok(lines.includes('No verdict: the load generator fell behind in this run.'));
});

test('bench: compare: a short run has no verdict', () => {
	assert.match(textOf(withStep(resultWith(NAMES, 1), { seconds: 9 }), resultWith(NAMES, 9)), /^No verdict: this run took less than 10 s/m);
});

test('bench: compare: runs with too few requests for the test have no verdict', () => {
	const run = (milliseconds: number) => resultOfRows(['m1'], [rowWith('m1', 'put', milliseconds)]);
	assert.equal(compare(run(1), run(9)).verdict, 'none');
});

test('bench: compare: a result without batches opens, and its differences are stated without a verdict', () => {
	const earlier = parseResult(JSON.stringify(resultWith(NAMES, 8), (key, value) => (key === 'batches' || key === 'comparison' ? undefined : value)));
	assert.ok(earlier !== null);
	const text = textOf(resultWith(NAMES, 2), earlier);
	assert.match(text, /^No verdict: the earlier run is from quorate 0\.9\.0/m);
	assert.match(text, /^put m1 \(leader\) p50 8\.00 2\.00 -75 % - -$/m);
});

test('bench: the page begins with the verdict and the timeline', () => {
	const earlier = resultWith(NAMES, 8);
	assert.match(
		chartPage(compared(resultWith(NAMES, 2), earlier), earlier),
		/<body><h1>Faster: [^<]*<\/h1>\s*<div class="plots"><svg [^>]*slowest put of each second/,
	);
});
