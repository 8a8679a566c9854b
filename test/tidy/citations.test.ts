/** Checks that comments cite only sources that a reader can open: existing files, and external issues with their repository and number. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { basename } from 'node:path';
import { test } from 'node:test';
import { ROOT, sourceFiles } from './source-tree.ts';

const PATHS = globSync(['*', '{bench,config,docs,src,test,workers}/**'], { cwd: ROOT }).filter((path) => !/\/(generated|results)\//.test(path));
const NAMES = new Set(PATHS.map((path) => basename(path)));
const COMMENT = /\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/ [^\n]*/g;
const FILE_NAME = /(?<![\w.*<>{}-])[\w-]+(?:\.[\w-]+)*\.(?:md|ts|tsx|mjs)\b/g;
const UNNAMED = /\b[Ii]ssues? #?\d+|\betcd #?\d{4,}|\bdesign section\b|(?<![\w/#-])#\d{3,}/g;

const TEXTS = sourceFiles('src', 'workers', 'test', 'bench').map(({ path, text }) => ({ path, text: (text.match(COMMENT) ?? []).join('\n') }));

function found(pattern: RegExp, isWrong: (name: string) => boolean): string[] {
	return TEXTS.flatMap(({ path, text }) => (text.match(pattern) ?? []).filter(isWrong).map((name) => `${path}: ${name}`));
}

test('tidy: citations: every file that a comment cites exists', () => {
	assert.deepEqual(
		found(FILE_NAME, (name) => !NAMES.has(name)),
		[],
	);
});

test('tidy: citations: comments cite only external issues, each with its repository', () => {
	assert.deepEqual(
		found(UNNAMED, () => true),
		[],
	);
});
