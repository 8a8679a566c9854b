import { doesNotMatch, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { barOf, Progress } from '../../../bench/harness/progress.ts';
import { notesOf, tableOf } from '../../../bench/harness/results.ts';
import { drawRates, htmlReport } from '../../../bench/latency/report.ts';
import { drawPlot, evenTicks, logarithmicTicks } from '../../../src/admin/ctl/bench/svg-plot.ts';
import { failOver, HEAD, rateRun } from './latency-fixture.ts';

const SAMPLES = [
	rateRun({}),
	rateRun({ system: 'etcd' }, { 1000: 1_000 }),
	rateRun({ step: '3 put: 2000/s', errors: { '<script>alert(1)</script>': 7 } }, {}),
	{ step: '3 put: p99 under 25 ms', system: 'quorate', run: 1, figures: { knee: 1_500 } },
	...[1_200, Number.POSITIVE_INFINITY].map(failOver),
];

const CHART = drawRates(SAMPLES, ['quorate', 'etcd']);

test('bench: report: the page has the chart and a table for each step, and no scripts or external resources', () => {
	const page = htmlReport(HEAD, SAMPLES, CHART);
	doesNotMatch(page, /<script|<link|<img|src=|href=|url\(/);
	equal(page.match(/<svg /g)?.length, 1);
	equal(page.match(/<table>/g)?.length, 4);
	match(page, /a &lt;processor&gt;/);
});

test('bench: report: the chart has a panel for each figure', () => {
	const panels = [...CHART.matchAll(/font-weight="bold">([^<]*)/g)].map(([, heading]) => heading);
	equal(panels.join('; '), '3 put: p50 (ms); 3 put: p99 (ms); 3 put: knee (/s); fail-over 3: first write (ms)');
});

test('bench: report: missing measurements produce no NaN or infinite coordinates', () => {
	doesNotMatch(CHART, /="[^" ]*(NaN|Infinity)/);
});

test('bench: report: the table lists rates, errors, ratios, knees and kills without a write', () => {
	const text = (step: string) => [...tableOf({ samples: SAMPLES }, step), ...notesOf({ samples: SAMPLES }, step)].join('\n');
	match(text('3 put: 1000/s'), /quorate,etcd,quorate \/ etcd.*p50 ms,2\.00,1\.00,2\.00.*p99 ms,9\.0/s);
	match(text('3 put: 2000/s'), /quorate, run 1: ERRORS 7/);
	match(text('3 put: p99 under 25 ms'), /knee \/s,1500/);
	match(text('fail-over 3'), /first write after ms,1200 .* Infinity/);
});

test('bench: report: a logarithmic axis spaces equal factors equally', () => {
	const axis = { title: '', isLogarithmic: true, ticks: logarithmicTicks([1, 100], String) };
	const even = { title: '', isLogarithmic: false, ticks: evenTicks(0, 1) };
	const line = {
		name: 'a',
		color: 0,
		dash: 0,
		points: [
			[1, 0],
			[10, 0.5],
			[100, 1],
		],
	} as const;
	const [, points = ''] = /points="([^"]*)"/.exec(drawPlot({ title: '', x: axis, y: even, lines: [line] })) ?? [];
	equal(points, '64.0,276.0 300.0,152.0 536.0,28.0');
});

test('bench: report: ticks are round numbers that enclose the values', () => {
	equal(
		logarithmicTicks([0.3, 18], String)
			.map(({ text }) => text)
			.join(' '),
		'0.2 0.5 1 2 5 10 20',
	);
	equal(
		logarithmicTicks([Number.NaN], String)
			.map(({ text }) => text)
			.join(' '),
		'1 10',
	);
	equal(
		evenTicks(-500, 3_000)
			.map(({ text }) => text)
			.join(' '),
		'-500 0 500 1000 1500 2000 2500 3000',
	);
});

test('bench: progress: the bar shows the percentage, the elapsed time and the estimated remaining time', () => {
	equal(barOf({ share: 0.25, what: '3 put', seconds: 60 }), '[######..................] 25 %  1:00, about 3:00 left  3 put');
	equal(barOf({ share: 0, what: '', seconds: 3_725 }), '[........................] 0 %  1:02:05  ');
});

test('bench: progress: a terminal gets one redrawn line, and a file gets a new line periodically', () => {
	let now = 0;
	let written = '';
	const write = (text: string): void => {
		written += text;
	};
	const onTerminal = new Progress({ isTTY: true, columns: 40, write }, () => now);
	onTerminal.show(0, 'a');
	onTerminal.show(0, 'b');
	equal(written.split('\r').length - 1, 2);
	equal(written.includes('\n'), false);
	written = '';
	const inFile = new Progress({ write }, () => now);
	for (now = 0; now <= 20_000; now += 1_000) {
		inFile.show(0.5, 'c');
	}
	equal(written.split('\n').length - 1, 3);
});
