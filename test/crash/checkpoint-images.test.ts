/** Recovers the store from simulated power failures (crash images). Environment variables: ROUNDS (default 2) and SEED. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isFullForm } from '../support/full-form.ts';
import { type Ended, startScript } from '../support/processes/child-process.ts';
import { testSeed } from '../support/seed.ts';
import { CRASHES_PER_ROUND, temporaryDirectory } from '../support/storage/store-fixture.ts';

const script = fileURLToPath(new URL('./checkpoint-images.ts', import.meta.url));
const rounds = Number(process.env['ROUNDS'] ?? 2);
const seed = String(testSeed());
const images = rounds * CRASHES_PER_ROUND;

// A child that is killed by a signal leaves its images behind. They are removed with this directory.
const base = temporaryDirectory();
after(() => fs.rmSync(base, { recursive: true, force: true }));

function run(...args: readonly string[]): Promise<Ended> {
	return startScript(script, args, { TMPDIR: base }).ended;
}

it('store: crash images: each one recovers to exactly the checkpoint, also after a repeated crash', async () => {
	const ended = await run(seed, String(rounds));
	assert.equal(ended.output.trim(), `${images} of ${images} crash images recovered exactly`);
	assert.deepEqual([ended.code, ended.signal], [0, null]);
});

const CONTROLS = ['no_pin', 'no_opening_pin', 'no_meta_page'];

for (const control of isFullForm ? CONTROLS : CONTROLS.slice(0, 1)) {
	it(`store: crash images: control ${control}: breaking that rule is detected`, async () => {
		const ended = await run('1', '10', control);
		// Either the state differs, or the page walk before opening finds the corruption, or LMDB hits it and throws, aborts or is killed by a signal.
		const isDetected = ended.signal !== null || /not the checkpoint|FatalError: (lmdb|store)|Assertion .* failed/.test(ended.output);
		assert.ok(isDetected && ended.code !== 0, `${ended.code} ${ended.output}`);
	});
}
