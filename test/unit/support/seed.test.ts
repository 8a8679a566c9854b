import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../support/processes/run.ts';

const SCRIPT = `
import fc from '${import.meta.resolve('../../support/fast-check.ts')}';
import { testSeed } from '${import.meta.resolve('../../support/seed.ts')}';
const failure = await fc.assert(fc.property(fc.nat(), () => false)).catch(String);
console.log(JSON.stringify([testSeed(100), Number(/seed: (-?[0-9]+)/.exec(failure)[1])]));`;

const runWith = (env) => run(process.execPath, ['--input-type=module', '--eval', SCRIPT], { env: { TEST_SEED: '', SEED: '', ...env } });
const seedsWith = async (env) => JSON.parse((await runWith(env)).stdout);

test('support: seed: random tests and properties have fixed seeds by default', async () => {
	assert.deepEqual(await seedsWith({}), [100, 1]);
});

test('support: seed: TEST_SEED changes every seed', async () => {
	assert.deepEqual(await seedsWith({ TEST_SEED: '8' }), [107, 8]);
});

test('support: seed: SEED repeats the seed that a test printed', async () => {
	assert.deepEqual(await seedsWith({ TEST_SEED: '3', SEED: '107' }), [107, 107]);
});

test('support: seed: a seed that is not a number is rejected', async () => {
	assert.match((await runWith({ TEST_SEED: 'random' })).stderr, /TEST_SEED=random: must be a non-negative integer/);
});
