import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { barOf, Progress } from '../../../bench/harness/progress.ts';
import { drawPlot, evenTicks, logarithmicTicks } from '../../../src/admin/ctl/bench/svg-plot.ts';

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
