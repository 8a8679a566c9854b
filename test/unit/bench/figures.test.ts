import { deepEqual, doesNotMatch, equal, match, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { headlineChart } from '../../../bench/figures/headline.ts';
import { withFigures, withHeadline } from '../../../bench/figures/page.ts';
import { caseSections, projectionTable, sourceLines, summaryLines } from '../../../bench/figures/tables.ts';
import { busyPercent } from '../../../bench/suite/machine-load.ts';
import { runsOf, suiteResults } from './suite-fixture.ts';

const PUTS = [...runsOf('one/put-100', 'etcd', 'throughput', [100, 200, 100]), ...runsOf('one/put-100', 'own', 'throughput', [160, 200, 150])];
const HEADLINE = '<!-- headline, written by npm run bench -- figures -->\nold\n<!-- end of figures -->';

test('bench: figures: a row has the warm-up, the medians, and the ratio with its spread', () => {
	const lone = PUTS.map((sample) => ({ ...sample, step: 'one/put-1' }));
	equal(caseSections(suiteResults(lone)).at(-1), '| 1 writer (0.2 + 3 s) | throughput, /s | 100 | 160 |  | **1.50** (1.00 to 1.60) |  |');
});

test('bench: figures: failed requests and unfinished lists are shown', () => {
	const more = { errors: { timeout: 7 }, lists: [{ seconds: 4, share: 0.5, outcome: 'compacted' }] };
	deepEqual(caseSections(suiteResults(runsOf('mix-one/full', 'own', 'list', [8], more))).slice(-2), [
		'|  | failed requests (total of all runs) | 0 | 7 | 0 |  |  |',
		'|  | unfinished lists (total of all runs) | 0 | 1 | 0 |  |  |',
	]);
});

test('bench: figures: the projected throughput is limited by the busiest thread', () => {
	const threads = [{ member: 0, name: 'store', cpuMicroseconds: 10, wakeUps: 0, preemptions: 0 }];
	const own = runsOf('workers/put', 'own', 'busiestThread', [10], { load: 'put@1000', threads });
	const row = projectionTable(suiteResults([...own, ...runsOf('workers/put', 'single', 'cpu', [25])])).at(-1);
	equal(row, '| `put@1000` | store | 10.0 | 25.0 | **0.40** (0.40 to 0.40) | 100000 |');
});

test('bench: figures: a dirty tree, a trial and a failed run are reported', () => {
	const machine = { ...suiteResults([]).machine, isDirty: true };
	const text = sourceLines(suiteResults([], { machine, scale: 0.1, failures: ['run 2'] })).join('\n');
	match(text, /Commit abc with changes.*A trial.*Failed:\*\* run 2/s);
});

test('bench: figures: only the text between the markers is replaced', () => {
	const read = (): string => JSON.stringify(suiteResults(PUTS));
	const once = withFigures('before\n<!-- figures, written by npm run bench -- figures -->\nstale\n<!-- end of figures -->\nafter\n', read);
	equal(once.startsWith('before\n'), true);
	equal(once.endsWith('<!-- end of figures -->\nafter\n'), true);
	equal(once.includes('stale'), false);
	equal(withFigures(once, read), once);
});

test('bench: figures: a text without the markers is rejected', () => {
	throws(() => withFigures('text', () => '{}'), /performance\.md: the marks/);
});

test('bench: figures: the summary names the commit, and the cases repeat its figures', () => {
	match(summaryLines(suiteResults(PUTS)).join('\n'), /commit abc.*\| 100 \| 160 \|/s);
	match(caseSections(suiteResults(PUTS)).join('\n'), /160/);
});

test("bench: figures: the machine's load is shown where it was recorded", () => {
	const recorded = runsOf('start-idle/first', 'etcd', 'cpu', [0], { busyPercent: 41 });
	const unrecorded = runsOf('start-idle/first', 'own', 'cpu', [0]);
	equal(caseSections(suiteResults([...recorded, ...unrecorded])).at(-1), '|  | machine busy, % | 41 |  |  |  |  |');
});

test('bench: figures: stolen time counts as busy, and the wait for a disk as idle', () => {
	equal(busyPercent({ before: 'cpu  5 0 0 5 0 0 0 0 0 0\n', after: 'cpu  25 0 10 45 20 0 0 10 7 0\n' }), 40);
});

function overviewOf(options) {
	const samples = Object.entries({ etcd: [50, 40, 90], 'own@/old': [77], own: [30] }).flatMap(([system, runs]) =>
		runs.map((milliseconds) => ({ system, rtt: 20, at: 'leader', title: 'lease renewal', milliseconds })),
	);
	return { machine: suiteResults([]).machine, options: { runs: 5, seconds: 3, warmup: 6, kills: 0, members: 3, ...options }, samples };
}

test('bench: figures: the README shows the medians that were measured, without other checkouts', () => {
	const text = withHeadline(HEADLINE, () => JSON.stringify(overviewOf({})));
	match(text, /^\| Lease renewal at the leader, 20 ms \| 50\.0 \| 30\.0 \|$/m);
	doesNotMatch(text + headlineChart(overviewOf({})), /single|own@|NaN|kill|too short/);
});

test('bench: figures: the README states the method, and marks a measurement that is too short', () => {
	const text = withHeadline(HEADLINE, () => JSON.stringify(overviewOf({ seconds: 1, kills: 2 })));
	match(text, /commit abc.*5 runs of 1 s.*2 kills.*too short/s);
});
