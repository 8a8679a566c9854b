/**
 * `npm test`: runs the setup, `npm run check`, and then every suite in its short form. The last line of output is "N passed, N failed".
 * With arguments, it runs only the files whose path contains one of them: `npm test -- unit/config`. Without arguments, it runs all files except the
 * variants (variants.ts), which VARIANTS=1 adds.
 * TEST_PLACEMENT=own sets the --placement of the members. Without arguments, it runs only the files in THREADED.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { groupFiles } from './file-groups.ts';
import { combineOutcomes, type Outcome, runFiles } from './run-files.ts';
import { installClients } from './setup.ts';
import { isBuilt } from './support/built.ts';
import { DATA_FOLDER, makeFolderInMemory } from './support/data-folder.ts';
import { THREADED, VARIANTS } from './variants.ts';

/**
 * In run order: first the suites that find the most in the least time, then the slow ones, and last the fastest, so that all cores finish together.
 */
const SUITES = ['tidy', 'types', 'sim', 'cluster', 'clients', 'crash', 'compat', 'paper', 'transcripts', 'robustness', 'unit'] as const;
/** The suites that start members as processes. */
const END_TO_END = ['cluster', 'clients', 'compat'] as const;
const IS_END_TO_END = process.env['TEST_PLACEMENT'] !== undefined;
/** Number of concurrent test processes, each with its own ports. Tests that start members spend half their time waiting for elections and TTLs. */
const CONCURRENCY = availableParallelism() + 3;
/** Only meant to stop tests that hang. A slow machine must not cause a failure. */
const GROUP_SECONDS_MAX = 600;
/** These tests need a real disk: they are about fsync, or about the disk under a member. */
const ON_DISK = /^test\/crash\/|\bdoctor\b/;

async function main(filters: readonly string[]): Promise<void> {
	const outcomes: Outcome[] = [];
	// Without a shared cache, every test process would compile the same modules again.
	process.env['NODE_COMPILE_CACHE'] ??= resolve('node_modules/.cache/test-modules');
	if (filters.length === 0) {
		installClients();
		outcomes.push(build());
	}
	const checks = filters.length === 0 && !IS_END_TO_END ? checkAll() : [];
	const hasVariants = filters.length > 0 || IS_END_TO_END || process.env['VARIANTS'] === '1';
	const suites: readonly string[] = IS_END_TO_END ? END_TO_END : SUITES;
	const files = suites
		.flatMap((folder) => globSync(`test/${folder}/**/*.test.ts`).sort())
		.filter((file) => !VARIANTS.has(file) || hasVariants)
		.filter((file) => (filters.length > 0 ? filters.some((filter) => file.includes(filter)) : !IS_END_TO_END || THREADED.has(file)));
	const groups = filters.length === 0 ? groupFiles(files) : files.map((file) => [file]);
	const inMemory = makeFolderInMemory();
	const environment = (tested: readonly string[]): Readonly<Record<string, string>> =>
		inMemory === undefined || tested.some((file) => ON_DISK.test(file)) ? {} : { [DATA_FOLDER]: inMemory };
	outcomes.push(await runFiles({ groups, concurrency: CONCURRENCY, groupSecondsMax: GROUP_SECONDS_MAX, environment }), ...(await checks));
	const { passed, failed, processorSeconds } = combineOutcomes(outcomes);
	console.log(`processor: ${Math.round(processorSeconds)} s, without the checks`);
	if (!hasVariants) {
		console.log(`left out: ${VARIANTS.size} variant files; run them with npm run prove -- variants`);
	}
	console.log(`${passed} passed, ${failed} failed`);
	process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
}

/** Runs `npm run check` except for tidy, which is a test suite. It overlaps with the first tests, which mostly wait for their members to start. */
async function checkAll(): Promise<readonly Outcome[]> {
	return [
		await check('format and lint', 'biome', ['check', '--error-on-warnings', '.']),
		await check('types', 'tsc', ['--noEmit', '--pretty', 'false']),
		await check('dashboard types', 'tsc', ['-p', 'tsconfig.dashboard.json', '--pretty', 'false']),
	];
}

async function check(name: string, program: string, args: readonly string[]): Promise<Outcome> {
	const [code] = await once(spawn(`node_modules/.bin/${program}`, args, { stdio: ['ignore', 'inherit', 'inherit'] }), 'exit');
	console.log(`${code === 0 ? 'ok    ' : 'FAILED'} check: ${name}`);
	return outcomeOf(code === 0);
}

/** Builds dist/, unless `npm install` already has. Tests start members from it, as users do, which takes half as long as starting from source. */
function build(): Outcome {
	process.env['QUORATE_DIST'] = '1';
	if (isBuilt()) {
		console.log('ok     check: build (up to date)');
		return outcomeOf(true);
	}
	const { status, stdout, stderr } = spawnSync('npm', ['run', 'build'], { encoding: 'utf8' });
	console.log(status === 0 ? 'ok     check: build' : `FAILED check: build\n${stdout}${stderr}`);
	return outcomeOf(status === 0);
}

function outcomeOf(hasPassed: boolean): Outcome {
	return { passed: hasPassed ? 1 : 0, failed: hasPassed ? 0 : 1, figures: [], processorSeconds: 0 };
}

await main(process.argv.slice(2));
