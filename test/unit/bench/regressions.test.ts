import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { conclude, judge } from '../../../bench/suite/regressions.ts';
import { runsOf } from './results-fixture.ts';

const STEP = 'one/put-100';
const EQUAL = [1, 1, 1, 1, 1];

const suiteResults = (samples, more = {}) => ({ samples, failures: [], ...more });

/** The machine's speed changes between the runs by much more than the builds differ. */
function runsWith(figure: string, ratios: readonly number[], more = {}) {
	const baseline = ratios.map((_, i) => 100 * (1 + (i % 3)));
	const own = ratios.map((ratio, i) => ratio * baseline[i]);
	return [...runsOf(STEP, 'old-own', figure, baseline, { guarded: [figure] }), ...runsOf(STEP, 'own', figure, own, { guarded: [figure], ...more })];
}

for (const [what, figure, ratios, outcome, exitCode] of [
	['less throughput in every run', 'throughput', [0.8, 0.85, 0.7, 0.88, 0.8], 'regression', 1],
	['more CPU time in every run', 'cpu', [1.2, 1.15, 9, 1.3, 1.2], 'regression', 1],
	['more CPU time in seven of eight runs', 'cpu', [1.2, 1.2, 0.9, 1.3, 1.2, 1.4, 1.2, 1.2], 'regression', 1],
	['a doubled p99', 'writeP99', [2, 1.8, 2.5, 2, 1.6], 'regression', 1],
	['a worse median with a better run', 'cpu', [1.28, 0.87, 1.14, 1.44, 2.26], 'noisy', 0],
	['noise around the baseline', 'throughput', [1.17, 0.97, 0.73, 1.04, 1.21], 'no regression', 0],
	['a loss within the tolerance', 'cpu', [1.09, 1.08, 1.09, 1.07, 1.09], 'no regression', 0],
	['more throughput in every run', 'throughput', [1.2, 1.3, 1.5, 1.2, 1.2], 'improvement', 0],
	['less CPU time in every run', 'cpu', [0.8, 0.85, 0.7, 0.88, 0.8], 'improvement', 0],
] as const) {
	test(`bench: regressions: ${what} has the verdict "${outcome}"`, () => {
		const results = suiteResults(runsWith(figure, ratios));
		deepEqual([judge(results).map((each) => each.outcome), conclude(results, '0.9.0').exitCode], [[outcome], exitCode]);
	});
}

test('bench: regressions: a placement is judged against neither etcd nor the other placement', () => {
	const faster = (['etcd', 'single', 'old-single'] as const).flatMap((system) => runsOf(STEP, system, 'cpu', EQUAL));
	match(conclude(suiteResults([...runsWith('cpu', EQUAL), ...faster]), '0.9.0').text, /has passed: none of 2 figures/);
});

test('bench: regressions: a run that is missing for one system does not shift the other ratios', () => {
	deepEqual(judge(suiteResults(runsWith('cpu', [3, 1, 1.5]).slice(1)))[0].ratios, [1, 1.5]);
});

test('bench: regressions: a failed request fails the check', () => {
	equal(conclude(suiteResults(runsWith('cpu', EQUAL, { errors: { timeout: 1 } })), '0.9.0').exitCode, 1);
});

test('bench: regressions: a request may fail during a failover', () => {
	equal(conclude(suiteResults(runsWith('longestGap', EQUAL, { errors: { timeout: 1 } })), '0.9.0').exitCode, 0);
});

test('bench: regressions: the check has not passed with fewer than five runs', () => {
	for (const ratios of [[], EQUAL.slice(1)]) {
		match(conclude(suiteResults(runsWith('cpu', ratios)), '0.9.0').text, /NOT PASSED: it needs 5 runs/);
	}
});

test('bench: regressions: the check fails with the reason if a run ended early', () => {
	const results = suiteResults(runsOf(STEP, 'own', 'cpu', EQUAL), { failures: ['no leader'] });
	deepEqual(conclude(results, '0.9.0'), { text: 'The regression check has NOT PASSED:\nno leader', exitCode: 1 });
});
