/** The table of long tests, and how `npm run prove -- release` selects and records them. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { planOf } from '../../runner/prove-plan.ts';
import { qualify, summarize } from '../../runner/prove-release.ts';
import { readReport } from '../../runner/prove-report.ts';
import { PROVE_GROUPS, PROVE_ROWS } from '../../runner/prove-rows.ts';
import { SUITE_FILES } from '../../runner/tiers.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';

const rowOf = (minutes, ROUNDS = '2') => ({ environment: { ROUNDS: '20' }, inBothPlacements: true, release: { minutes, environment: { ROUNDS } } });

function makeQualification() {
	return { path: join(makeTempDirectory('report'), 'report.jsonl'), version: '1.0.0', rows: { a: rowOf(5), b: rowOf(10), c: rowOf(1) } };
}

/** Returns the names of the rows that ran. */
async function run(qualification, { repeats = false, minutesMax = Infinity, commit = 'first', failing = '', interrupted = '' } = {}) {
	const names = [];
	let minutes = 0;
	const prove = async ({ name, row, earlierSeed }) => {
		assert.notEqual(name, interrupted, 'interrupted');
		names.push(name);
		minutes += row.release.minutes;
		return { result: name === failing ? 'failed' : 'passed', commit, seconds: 1_200, seed: earlierSeed ?? `seed of ${commit}` };
	};
	await qualify(qualification, { repeats, minutesMax }, { prove, nowMinutes: () => minutes, log() {} });
	return names;
}

test('prove: release: an interrupted run resumes at a later commit, and each result keeps its size and commit', async () => {
	const qualification = makeQualification();
	await assert.rejects(run(qualification, { interrupted: 'b' }), /interrupted/);
	assert.equal(summarize(qualification).exitCode, 3);
	assert.deepEqual(await run(qualification, { commit: 'second' }), ['b', 'c']);
	assert.equal(summarize(qualification).exitCode, 0);
	assert.partialDeepStrictEqual(readReport(qualification).get('a'), { commit: 'first', size: 'ROUNDS=2 own single' });
});

test('prove: release: a failed test is repeated only on request, with its seed, and its failure stays counted', async () => {
	const qualification = makeQualification();
	assert.deepEqual(await run(qualification, { failing: 'b' }), ['a', 'b', 'c']);
	assert.deepEqual(await run(qualification), []);
	assert.equal(summarize(qualification).exitCode, 1);
	await run({ ...qualification, rows: { b: qualification.rows.b } }, { repeats: true, commit: 'fix' });
	assert.equal(summarize(qualification).exitCode, 0);
	assert.partialDeepStrictEqual(readReport(qualification).get('b'), { commit: 'fix', seed: 'seed of first', failedRuns: 1 });
});

test('prove: release: a test that would exceed the time limit is left for the next run', async () => {
	const qualification = makeQualification();
	assert.deepEqual(await run(qualification, { minutesMax: 12 }), ['a', 'c']);
	assert.deepEqual(await run(qualification, { minutesMax: 12 }), ['b']);
});

test('prove: release: an earlier pass no longer counts once a repetition has been requested', async () => {
	const qualification = makeQualification();
	await run(qualification);
	assert.deepEqual(await run(qualification, { repeats: true, minutesMax: 12 }), ['a', 'c']);
	assert.equal(summarize(qualification).exitCode, 3);
	assert.deepEqual(await run(qualification), ['b']);
});

test('prove: release: results of another size or an earlier release do not count', async () => {
	const qualification = makeQualification();
	await run(qualification);
	assert.deepEqual(await run({ ...qualification, rows: { ...qualification.rows, c: rowOf(1, '3') } }), ['c']);
	assert.deepEqual(await run({ ...qualification, version: '1.1.0' }), ['a', 'b', 'c']);
});

test('prove: release: the plan uses the duration of a pass at the same size, and otherwise the estimate', async () => {
	const qualification = makeQualification();
	await run(qualification, { failing: 'b' });
	const text = planOf({ ...qualification, rows: { ...qualification.rows, c: rowOf(1, '3') } });
	assert.match(text, /^a +20.0 min, recorded\nb +10.0 min, estimated\nc +1.0 min, estimated\ntotal of 3 tests: 31 min/);
});

test('prove: rows: groups, rows and parts have distinct names', () => {
	const rows = Object.values(PROVE_GROUPS).flatMap((group) => Object.entries(group.rows));
	const names = ['all', 'release', ...Object.keys(PROVE_GROUPS), ...rows.flatMap(([name, { parts = {} }]) => [name, ...Object.keys(parts)])];
	assert.deepEqual(names, [...new Set(names)]);
});

test('prove: rows: every test file belongs to a suite or a row', () => {
	const covered = new Set([...SUITE_FILES, ...globSync(Object.values(PROVE_ROWS).flatMap(({ files }) => files))]);
	assert.deepEqual(new Set(globSync('test/**/*.test.ts')).difference(covered), new Set());
});

test('prove: rows: the scheduled workflow runs every group except kubeadm', () => {
	const scheduled = readFileSync('.github/workflows/long-tests.yml', 'utf8').match(/(?<=^ +- )[a-z]+$/gm);
	assert.deepEqual(new Set([...scheduled, 'kubeadm']), new Set(Object.keys(PROVE_GROUPS)));
});
