/** Checks that the test suites depend neither on chance nor on an undeclared operating system, and that they install nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsOf } from '../runner/prerequisites.ts';
import { SUITE_FILES } from '../runner/tiers.ts';
import { type SourceFile, sourceFiles } from './source-tree.ts';

const FILES = new Map(sourceFiles('test').map((file) => [file.path, file]));
const SUITES = SUITE_FILES.filter((path) => path !== 'test/tidy/hermetic.test.ts');
/** The common ways to depend on Linux: /proc, preloaded libraries, further loopback addresses, and programs that macOS lacks. */
const USES_LINUX = /\bread\w+Sync\(['`]\/proc\/|LD_PRELOAD|localAddress: ['`]127\.|\b(run|spawn)\('(taskset|flock|fallocate|timeout)'/;
const CHECKS_PLATFORM = "process.platform === 'linux'";

/** Returns these files, and all test code that they import directly or indirectly. */
function withImports(paths: readonly string[]): readonly SourceFile[] {
	const reached = new Set(paths);
	for (const path of reached) {
		for (const target of FILES.get(path)?.valueImports ?? []) {
			reached.add(target);
		}
	}
	return [...reached].flatMap((path) => FILES.get(path) ?? []);
}

function pathsOf(files: readonly SourceFile[]): readonly string[] {
	return files.map(({ path }) => path);
}

test('tidy: hermetic: fast-check is imported only by the file that seeds it', () => {
	const importers = [...FILES.values()].filter(({ valueImports }) => valueImports.includes('fast-check'));
	assert.deepEqual(pathsOf(importers), ['test/support/fast-check.ts']);
});

test('tidy: hermetic: the suites draw only port numbers without a seed', () => {
	const unseeded = withImports(SUITES).filter(({ withoutComments }) => /\b(Math\.random|randomInt)\(/.test(withoutComments));
	assert.deepEqual(pathsOf(unseeded), ['test/support/network/free-ports.ts']);
});

test('tidy: hermetic: neither the runner nor a suite imports an installer', () => {
	const installers = withImports(['test/runner/run.ts', ...SUITES]).filter(({ text }) =>
		/import \{[^}]*\binstall[^}]*\} from '.*\/setup\.ts'/.test(text),
	);
	assert.deepEqual(pathsOf(installers), []);
});

test('tidy: hermetic: a file that depends on Linux declares "Needs: linux"', () => {
	const linuxOnly = [...FILES.values()].filter(
		({ withoutComments }) => USES_LINUX.test(withoutComments) && !withoutComments.includes(CHECKS_PLATFORM),
	);
	const undeclared = SUITES.filter((path) => !needsOf(path).includes('linux')).flatMap((path) => {
		const cause = withImports([path]).find((file) => linuxOnly.includes(file));
		return cause === undefined ? [] : `${path}, because of ${cause.path}`;
	});
	assert.deepEqual(undeclared, []);
});
