import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blank, sourceFiles, wordPattern } from './source-tree.ts';

function findsWord(word: string, text: string): boolean {
	return wordPattern(word).test(blank(text, { strings: true }));
}

test('tidy: source tree: a word matches in code, but not in comments or strings', () => {
	assert.equal(findsWord('Date', "// Date\n/* Date */ const a = 'Date' + `Date`;"), false);
	assert.equal(findsWord('Date', "const slash = /'/; const now = new Date();"), true);
	assert.equal(findsWord('Date', 'const half = a / 2; const b = Date / 2;'), true);
});

test('tidy: source tree: a word does not match a property, an object key or a longer identifier', () => {
	assert.equal(findsWord('process', 'this.process(); options = { process: 1 }; preprocess(); this.#process();'), false);
	assert.equal(findsWord('process', 'if (process.pid) {}'), true);
});

test('tidy: source tree: blanking preserves line numbers', () => {
	const text = "a\n/* b\nc */ 'd'\n`e\nf`\n";
	assert.equal(blank(text, { strings: true }).split('\n').length, text.split('\n').length);
});

test('tidy: source tree: static, dynamic and type-only imports are recognized', () => {
	const file = sourceFiles('test/tidy').find(({ path }) => path === 'test/tidy/documents.test.ts');
	assert.ok(file?.imports.includes('src/config/load.ts') && file.imports.includes('test/tidy/source-tree.ts') && file.imports.includes('node:fs'));
	const daemon = sourceFiles('src/cli').find(({ path }) => path === 'src/cli/daemon.ts');
	assert.ok(daemon?.imports.includes('src/daemon/serve.ts'), 'a dynamic import');
	const actor = sourceFiles('src/protocol/interfaces').find(({ path }) => path === 'src/protocol/interfaces/api-worker.ts');
	assert.ok(actor?.imports.includes('src/base/brand.ts') && !actor.valueImports.includes('src/base/brand.ts'), 'a type-only import');
});
