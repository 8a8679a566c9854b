/** Checks that the simulator catches planted bugs. `npm test` searches for a fixed sample of them, and the full run (SIM_SEARCH=1) for all. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { FOCUS } from './canaries/focus.ts';
import { patchSource } from './canaries/patch.ts';
import { PLANTED } from './canaries/planted.ts';
import { CANARIES, catchCanary } from './canaries/run-canaries.ts';

const ROOT = new URL('../../', import.meta.url);
const IS_SEARCH = process.env['SIM_SEARCH'] === '1';
/**
 * Any change to the product alters the run of every seed, so no test may rely on a particular seed to catch a bug. A large share of all seeds catch
 * these two bugs. The first is injected by a port, and the second is patched into the source.
 */
const SAMPLE = ['applied-index-without-data', 'vote-before-fsync'];

test('sim: canaries: the text that each one replaces occurs exactly once in its source file, however the file is indented', () => {
	for (const planted of PLANTED) {
		const text = readFileSync(new URL(planted.file, ROOT), 'utf8');
		for (const source of [text, text.replaceAll('\n', '\n\t')]) {
			assert.notEqual(patchSource(source, planted), source, planted.name);
		}
	}
});

test(`sim: canaries: ${IS_SEARCH ? 'every bug' : 'each bug of the sample'} is caught`, { concurrency: 2 }, async (t) => {
	const names = IS_SEARCH ? CANARIES.map(({ name }) => name) : SAMPLE;
	await Promise.all(names.map((name) => t.test(`sim: canaries: ${name}`, () => search(name))));
});

async function search(name: string): Promise<void> {
	const canary = CANARIES.find((each) => each.name === name);
	assert.ok(canary !== undefined, `there is no canary called ${name}`);
	const seeds = Array.from({ length: canary.seedsMax }, (_, i) => i + 1);
	const caught = await catchCanary(canary, seeds, canary.focus === null ? null : FOCUS[canary.focus]);
	if (IS_SEARCH) {
		console.log(`progress: canary ${CANARIES.indexOf(canary) + 1} of ${CANARIES.length}, ${name}: ${caught === null ? 'not caught' : 'caught'}`);
	}
	assert.ok(caught !== null, `all ${seeds.length} seeds pass although ${canary.about}`);
	console.log(`figure: canary ${name}: caught by seed ${caught.seed} of at most ${canary.seedsMax}`);
}
