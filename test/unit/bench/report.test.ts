import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Limit, Report } from '../../../bench/harness/report.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { MACHINE } from './results-fixture.ts';

/** Judges two runs in which the control takes 500 ms. */
async function judged(ours: number, to: string | null, limit: Limit) {
	const report = new Report({ kind: 'test', machine: MACHINE, options: {} }, join(makeTempDirectory('bench'), 'result.json'));
	const lines: string[] = [];
	report.progress.print = (text) => void lines.push(text);
	await report.alternate({ step: 'put@1', systems: ['quorate', 'control'], runs: 2 }, async (system) => ({
		figures: { p50: system === 'control' ? 500 : ours },
	}));
	report.judgeMedian({ step: 'put@1', figure: 'p50', to }, limit);
	const { verdicts, samples } = JSON.parse(readFileSync(report.path, 'utf8'));
	return { isMet: verdicts[0].isMet, samples, text: lines.join('\n') };
}

test('bench: report: the systems alternate, and the file holds every run', async () => {
	const { samples } = await judged(450, null, { atMost: 1 });
	assert.equal(samples.map(({ system, run }) => `${system} ${run}`).join(), 'quorate 1,control 1,quorate 2,control 2');
});

test('bench: targets: with a control, the bound applies to the ratio', async () => {
	assert.equal((await judged(450, 'control', { atMost: 0.9 })).isMet, true);
	assert.equal((await judged(451, 'control', { atMost: 0.9 })).isMet, false);
});

test('bench: targets: without a control, the bound applies to the value itself', async () => {
	assert.equal((await judged(501, null, { atMost: 500 })).isMet, false);
});

test('bench: targets: a lower bound is met by an equal value', async () => {
	assert.equal((await judged(800, 'control', { atLeast: 1.6 })).isMet, true);
});

test('bench: targets: a value that was not measured meets no bound', async () => {
	assert.equal((await judged(Number.NaN, 'control', { atMost: 0.9 })).isMet, false);
});

test('bench: targets: the output shows both values, their ratio and the bound', async () => {
	assert.match(
		(await judged(450, 'control', { atMost: 0.9 })).text,
		/p50 ms +450 .* 500 .*\nMET put@1, p50, quorate \/ control: 0\.900, at most 0\.9$/,
	);
});
