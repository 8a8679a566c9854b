import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';

const { inline } = await import(new URL('../../../src/cli/slim/inline.mjs', import.meta.url).href);

const ASSERT = `class AssertionError extends Error {}
function assert(fact, message) { if (!fact) throw new AssertionError(typeof message === 'string' ? message : message()); }`;

/** As esbuild has a module that is loaded late. */
const late = (body: string) => `var __esm = (modules) => modules.m; var AA, BB; var load = __esm({ m() { ${body} } }); load();`;

test('build: inline: an assertion that fails says what it said before', async () => {
	const code = await inline(`${ASSERT} for (const n of [1, 2]) assert(n < 2 ? true : null ?? false, () => 'n is ' + n);`);
	assert.throws(() => runInNewContext(code), { message: 'n is 2' });
});

test('build: inline: an assertion that holds is looked at once, and makes neither closure nor message', async () => {
	const code = await inline(`${ASSERT} let n = 0; assert(++n === 1, () => String(n += 10)); n`);
	assert.deepEqual([runInNewContext(code), code.includes('=>')], [1, false]);
});

test('build: inline: a constant stands as its number wherever it is used', async () => {
	const code = await inline(`${late('AA = 2 ** 3; BB = 1 - AA;')} JSON.stringify({ AA, square: BB ** 2 })`);
	assert.deepEqual([runInNewContext(code), code.includes('BB')], ['{"AA":8,"square":49}', false]);
});

for (const write of ['AA++', 'AA = 2', '[AA] = [2]', 'for (AA of [2]);']) {
	test(`build: inline: what is written again by ${write} is no constant`, async () => {
		assert.equal(runInNewContext(await inline(`${late('AA = 1;')} ${write}; AA`)), 2);
	});
}

for (const write of ['AA = [7];', '({ AA } = { AA: [7] });']) {
	test(`build: inline: what ${write} writes once is a field of a constant`, async () => {
		const code = await inline(`${late(write)} JSON.stringify({ AA })`);
		assert.deepEqual([runInNewContext(code), code.includes('$of0.AA')], ['{"AA":[7]}', true]);
	});
}

test('build: inline: a function that is a field now is called without a receiver, as before', async () => {
	const code = await inline(`${late("AA = [function () { 'use strict'; return this; }][0];")} AA()`);
	assert.equal(runInNewContext(code), undefined);
});

test('build: inline: a class keeps its name', async () => {
	assert.equal(runInNewContext(await inline(`${late('AA = class {};')} AA.name`)), 'AA');
});
