/** Runs the real check in a directory that has its own version and report. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { checkQualification } from '../../../src/packaging/release-qualification.ts';
import { qualify } from '../../runner/prove-release.ts';
import { REPORT } from '../../runner/prove-report.ts';
import { PROVE_ROWS } from '../../runner/prove-rows.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';

async function makeRoot({ missing = '', failed = '' } = {}) {
	const root = makeTempDirectory('qualification');
	const version = '1.0.0';
	mkdirSync(join(root, 'test/runner'), { recursive: true });
	symlinkSync(resolve('test/runner/prove.ts'), join(root, 'test/runner/prove.ts'));
	writeFileSync(join(root, 'package.json'), JSON.stringify({ version }));
	const rows = Object.fromEntries(Object.entries(PROVE_ROWS).filter(([name]) => name !== missing));
	const prove = async ({ name }) => ({ result: name === failed ? 'failed' : 'passed', commit: 'abc' });
	await qualify({ path: join(root, REPORT), version, rows }, { repeats: false, minutesMax: Infinity }, { prove, nowMinutes: () => 0, log() {} });
	return root;
}

test('packaging: qualification: a release proceeds if every required test has passed', async () => {
	assert.match(checkQualification({ root: await makeRoot({ missing: 'soak' }), allowsUnqualified: false }), /passed, 0 failed, 0 missing/);
});

test('packaging: qualification: missing and failed tests are named, and prevent the release unless it is overridden', async () => {
	const root = await makeRoot({ missing: 'drills', failed: 'raft' });
	const named = /^missing .*: drills$.*^failed: raft$.*--allow-unqualified/ms;
	assert.throws(() => checkQualification({ root, allowsUnqualified: false }), named);
	assert.match(checkQualification({ root, allowsUnqualified: true }), named);
});

test('packaging: qualification: an optional test that has failed prevents the release', async () => {
	const root = await makeRoot({ failed: 'soak' });
	assert.throws(() => checkQualification({ root, allowsUnqualified: false }), /^failed: soak$/m);
});

test('packaging: qualification: a damaged report prevents the release', async () => {
	const root = await makeRoot();
	appendFileSync(join(root, REPORT), '=======\n');
	assert.throws(() => checkQualification({ root, allowsUnqualified: false }), /line \d+ is not valid JSON/);
});
