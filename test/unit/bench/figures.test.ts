import { deepEqual, doesNotMatch, equal, match, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { CASES } from '../../../bench/conditions/cases.ts';
import { renderFigures } from '../../../bench/figures/page.ts';
import { SECTIONS } from '../../../bench/figures/rows.ts';
import { PAGE } from '../../../bench/figures/tables.ts';
import { busyPercent } from '../../../bench/harness/machine-load.ts';
import { COMPARED } from '../../../bench/runner/systems.ts';
import { MACHINE, runsOf } from './results-fixture.ts';

const TEXT = 'before\n<!-- figures, written by npm run bench -- figures -->\nstale\n<!-- end of figures -->\nafter\n';

/** Every figure is 1, except in the steps and systems that `runs` has. `machines` replaces fields of a case's machine. */
function render(runs = [], { text = TEXT, machines = {} } = {}) {
	const defaults = SECTIONS.flatMap(({ rows }) => rows).flatMap(({ step, figures }) =>
		COMPARED.map((system) => ({ step, system, run: 1, figures: Object.fromEntries(figures.map((figure) => [figure, 1])) })),
	);
	const emulated = Object.keys(CASES.cores.steps).flatMap((name) =>
		CASES.cores.systems.map((system) => ({ step: `cores/${name}`, system, run: 1, figures: { throughput: 1, actorThreads: 1, machineLoad: 1 } })),
	);
	const jobs = ['v2-set', 'put', 'get'].flatMap((job) => COMPARED.flatMap((system) => runsOf(`jobs/${job}`, system, 'time', [1])));
	const all = [
		...runs,
		...[...defaults, ...emulated, ...jobs].filter(({ step, system }) => !runs.some((run) => run.step === step && run.system === system)),
	];
	return renderFigures((path) => {
		const name = /([\w-]+)\.json$/.exec(path)?.[1];
		const ofCase = all.filter(({ step }) => step.startsWith(`${name}/`));
		const samples = ofCase.map((sample) => ({ ...sample, step: sample.step.replace('jobs/', '') }));
		return name === undefined ? text : JSON.stringify({ machine: { ...MACHINE, ...machines[name] }, etcd: '3.7.4', samples });
	});
}

test('bench: figures: a row has the medians, and the ratio of the paired runs with its spread', () => {
	const runs = [...runsOf('values/get', 'etcd', 'throughput', [100, 200, 100]), ...runsOf('values/get', 'own', 'throughput', [160, 200, 150])];
	match(render(runs)[PAGE], /100 readers of 1,000 keys \| throughput, \/s \| 100 \| 160 \| 1\.00 \| \*\*1\.50\*\* \(1\.00 to 1\.60\) \|/);
});

test('bench: figures: failed requests and unfinished lists are shown', () => {
	const more = { errors: { timeout: 7 }, lists: [{ seconds: 4, share: 0.5, outcome: 'compacted' }] };
	deepEqual(render(runsOf('values/get', 'own', 'throughput', [8], more))[PAGE].match(/^.*in all runs.*$/gm), [
		'|  | failed requests in all runs | 0 | 7 | 0 |  |  |',
		'|  | unfinished lists in all runs | 0 | 1 | 0 |  |  |',
	]);
});

test('bench: figures: the README calls a lower latency better, and a longer pause worse', () => {
	const runs = [...runsOf('distance/follower-put', 'etcd', 'writeP50', [2]), ...runsOf('lost-machine/auto', 'own', 'longestGap', [2])];
	const readme = render(runs)['README.md'];
	match(readme, /^\| .*at a follower.* \| 2\.00 ms \| 1\.00 ms \| \*\*better\*\* \|$/m);
	match(readme, /^\| .*machine is lost.* \| 1\.00 ms \| 2\.00 ms \| \*\*worse\*\* \|$/m);
});

test("bench: figures: the README begins with the leader's latency at ordinary load", () => {
	match(render()['README.md'].match(/^\| .*\]\(.*$/m)[0], /at the leader .*#the-leader-at-ordinary-load.* \| similar \|$/);
});

test('bench: figures: the README has the scaling of the mix with four API workers', () => {
	const runs = [{ step: 'cores/mix', system: 'own/4', run: 1, figures: { throughput: 2.78, machineLoad: 60 } }];
	match(render(runs)['README.md'], /four API workers has\n\*\*2\.8 times\*\*/);
});

test('bench: figures: the README calls a result too noisy if the runs contradict each other', () => {
	for (const etcdGaps of [
		[9, 9, 1],
		[1, 1, 9],
		[1, 2, 9],
	]) {
		const runs = [...runsOf('lost-machine/auto', 'etcd', 'longestGap', etcdGaps), ...runsOf('lost-machine/auto', 'own', 'longestGap', [2, 2, 2])];
		match(render(runs)['README.md'], /machine is lost.* \| too noisy to tell \|$/m);
	}
});

test('bench: figures: the last release is not shown', () => {
	doesNotMatch(Object.values(render(runsOf('distance/leader-put', 'old-own', 'writeP50', [777]))).join('\n'), /777|old-own/);
});

test('bench: figures: a case from another commit or a dirty tree is named', () => {
	const page = render([], { machines: { loss: { commit: 'def', isDirty: true } } })[PAGE];
	match(page, /^\* Measured with commit abc and etcd 3\.7\.4.*`disk-mix`.*\n\* Measured with commit def with changes.*: `loss`\.$/m);
});

test('bench: figures: a figure that was not recorded is an error', () => {
	throws(() => render(runsOf('values/get', 'single', 'cpu', [1])), /values\/get on single have no throughput/);
});

test('bench: figures: an emulated figure has its ratio to single', () => {
	const page = render([{ step: 'cores/gets', system: 'own/4', run: 1, figures: { throughput: 3, machineLoad: 60 } }])[PAGE];
	match(page, /^\| `own` \| 4 \|.*\| 3\.00: \*\*3\.00\*\* \(3\.00 to 3\.00\) \|/m);
});

test('bench: figures: an emulated figure that the machine limited is marked in the table and in the chart', () => {
	const files = render([{ step: 'cores/gets', system: 'own/8', run: 1, figures: { throughput: 3, machineLoad: 95 } }]);
	deepEqual(files[PAGE].match(/\S+ †/g), ['3.00 †']);
	deepEqual(files['docs/images/cores.svg'].match(/\w+, limited by/g), ['gets, limited by']);
});

test('bench: figures: the jobs have a geometric mean, and a count of those that are slower than etcd', () => {
	const runs = [...runsOf('jobs/put', 'own', 'time', [8]), ...runsOf('jobs/get', 'own', 'time', [0.5])];
	match(render(runs)[PAGE], /^\| 2 other jobs \| `own` \| \*\*2\.00\*\* \| 1 \|$/m);
});

test('bench: figures: the chart names every job, worst first', () => {
	const runs = [...runsOf('jobs/get', 'single', 'time', [3]), ...runsOf('jobs/put', 'own', 'time', [2])];
	deepEqual(render(runs)['docs/images/jobs.svg'].match(/(?<=>)(v2-set|put|get)(?=<)/g), ['get', 'put', 'v2-set']);
});

test('bench: figures: only the text between the markers is replaced', () => {
	const once = render()[PAGE];
	match(once, /^before\n<!-- figures.*<!-- end of figures -->\nafter\n$/s);
	doesNotMatch(once, /stale/);
	equal(render([], { text: once })[PAGE], once);
});

test('bench: figures: a text without the markers is rejected', () => {
	throws(() => render([], { text: 'text' }), /README\.md: the markers/);
});

test('bench: figures: stolen time counts as busy, and the wait for a disk as idle', () => {
	equal(busyPercent({ before: 'cpu  5 0 0 5 0 0 0 0 0 0\n', after: 'cpu  25 0 10 45 20 0 0 10 7 0\n' }), 40);
});
