/**
 * Measures the line coverage of a folder under given test files, using Node's built-in coverage and tsx's source maps. Comments, empty lines and
 * lines with only brackets are not counted. Type declarations are counted, because a single line does not show whether it is a type or code.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../support/processes/run.ts';

export interface FileCoverage {
	readonly file: string;
	/** Number of counted lines. */
	readonly lines: number;
	/** The 1-based numbers of the counted lines that no test ran. */
	readonly missed: readonly number[];
}

export interface CoverageOptions {
	/** Test files, relative to the repository root, which is the working directory. */
	readonly tests: readonly string[];
	/** The folder to measure, such as src/raft. */
	readonly folder: string;
	/** Scratch directory for the lcov file. */
	readonly directory: string;
	readonly env: Readonly<Record<string, string>>;
	readonly withinMs: number;
}

/** Throws if any of the tests fails. */
export async function coverLines({ tests, folder, directory, env, withinMs }: CoverageOptions): Promise<readonly FileCoverage[]> {
	const lcov = join(directory, 'lcov.info');
	const reporters = ['--test-reporter=lcov', `--test-reporter-destination=${lcov}`, '--test-reporter=tap', '--test-reporter-destination=stdout'];
	const coverage = ['--experimental-test-coverage', `--test-coverage-include=${folder}/**`];
	const node = ['--enable-source-maps', '--import', 'tsx', '--test', ...coverage, ...reporters];
	const { code, stdout, stderr } = await run(process.execPath, [...node, ...tests], { env, withinMs });
	const failure = Math.max(0, stdout.search(/^\s*not ok/m));
	assert.equal(code, 0, `the tests failed: ${stdout.slice(failure, failure + 4_000)}${stderr.slice(-2_000)}`);
	const files = parseLcov(readFileSync(lcov, 'utf8'));
	assert.ok(files.length > 0, `no file in ${folder} was run`);
	return files;
}

function parseLcov(text: string): FileCoverage[] {
	return text
		.split('end_of_record')
		.map((record) => {
			const file = /^SF:(.*)$/m.exec(record)?.[1];
			return file === undefined ? null : countLines(file, record);
		})
		.filter((counted) => counted !== null)
		.sort((a, b) => (a.file < b.file ? -1 : 1));
}

function countLines(file: string, record: string): FileCoverage {
	const source = readFileSync(file, 'utf8').split('\n');
	const counted = [...record.matchAll(/^DA:(\d+),(\d+)/gm)].filter(([, line]) => isCode(source[Number(line) - 1] ?? ''));
	return { file, lines: counted.length, missed: counted.filter(([, , hits]) => hits === '0').map(([, line]) => Number(line)) };
}

/** Assumes that comments are on lines of their own, as they are in this project. */
function isCode(line: string): boolean {
	const text = line.trim();
	return !/^(\/\/|\/\*|\*)/.test(text) && /[A-Za-z0-9]/.test(text) && text !== '} else {';
}
