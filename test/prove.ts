/** `npm run prove -- ROW` runs one long test. It writes the result, figures, commit, date and machine to test/results/ROW.json. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, mkdirSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, release, totalmem, type } from 'node:os';
import { PLACEMENTS, PROVE_ROWS, type ProveRow } from './prove-rows.ts';
import { combineOutcomes, type Outcome, runFiles } from './run-files.ts';
import { runShort } from './run-short.ts';
import { installClients } from './setup.ts';
import { build } from './support/built.ts';
import { extendedGroups } from './tiers.ts';

const FILE_SECONDS_MAX = 3 * 3600;
const TEST_PLACEMENT = process.env['TEST_PLACEMENT'];

async function main(args: readonly string[]): Promise<void> {
	const names = args.length === 1 && args[0] === 'all' ? Object.keys(PROVE_ROWS) : args;
	const unknown = names.filter((name) => PROVE_ROWS[name] === undefined);
	if (names.length === 0 || unknown.length > 0) {
		console.log(`usage: npm run prove -- ROW... (or all)${unknown.length > 0 ? `; unknown row: ${unknown.join(', ')}` : ''}`);
		for (const [name, { shows }] of Object.entries(PROVE_ROWS)) {
			console.log(`  ${name.padEnd(18)} ${shows}`);
		}
		process.exitCode = 2;
		return;
	}
	installClients(names.flatMap((name) => PROVE_ROWS[name]?.programs ?? []));
	for (const name of names) {
		const row = PROVE_ROWS[name];
		if (row !== undefined && !(await prove(name, row))) {
			process.exitCode = 1;
		}
	}
}

async function prove(name: string, row: ProveRow): Promise<boolean> {
	const started = new Date();
	const commit = currentCommit();
	const outcome = name === 'extended' ? await runExtended() : await runFull(row);
	const hasPassed = outcome.failed === 0 && outcome.passed > 0;
	writeResult({ name, row, started, commit, outcome, hasPassed });
	console.log(`${name}: ${hasPassed ? 'passed' : 'FAILED'}: ${outcome.passed} passed, ${outcome.failed} failed`);
	return hasPassed;
}

/** Returns an empty list if the members use their default placement, or the one that the row's tests choose. */
function placementsOf({ inBothPlacements }: ProveRow): readonly string[] {
	if (TEST_PLACEMENT !== undefined) {
		return [TEST_PLACEMENT];
	}
	return inBothPlacements === true ? PLACEMENTS : [];
}

function runExtended(): Promise<Outcome> {
	assert.ok(build(), 'the build failed');
	return runShort(extendedGroups());
}

/** Runs the row's files in their full form, one at a time. */
async function runFull(row: ProveRow): Promise<Outcome> {
	assert.ok(row.environment['QUORATE_DIST'] === undefined || build(), 'the build failed');
	const files = row.files.flatMap((file) => globSync(file)).sort();
	const options = { concurrency: 1, groupSecondsMax: FILE_SECONDS_MAX, environment: () => ({ FULL: '1', ...row.environment }) };
	const runWith = (placement: string | null) => runFiles({ ...options, groups: files.map((file) => ({ files: [file], placement })) });
	const placements = placementsOf(row);
	if (placements.length === 0) {
		return runWith(null);
	}
	const outcomes: Outcome[] = [];
	for (const placement of placements) {
		console.log(`--placement ${placement}`);
		const outcome = await runWith(placement);
		outcomes.push({ ...outcome, figures: outcome.figures.map((figure) => `${placement}: ${figure}`) });
	}
	return combineOutcomes(outcomes);
}

interface RowRun {
	readonly name: string;
	readonly row: ProveRow;
	readonly started: Date;
	readonly commit: string;
	readonly outcome: Outcome;
	readonly hasPassed: boolean;
}

function writeResult({ name, row, started, commit, outcome, hasPassed }: RowRun): void {
	const result = {
		row: name,
		shows: row.shows,
		result: hasPassed ? 'passed' : 'failed',
		passed: outcome.passed,
		failed: outcome.failed,
		figures: outcome.figures,
		environment: row.environment,
		placements: placementsOf(row),
		commit,
		date: started.toISOString(),
		seconds: Math.round((Date.now() - started.getTime()) / 1000),
		machine: {
			system: `${type()} ${release()}`,
			processor: cpus()[0]?.model ?? 'unknown',
			cores: availableParallelism(),
			memoryMebibytes: Math.round(totalmem() / 2 ** 20),
			node: process.version,
		},
	};
	mkdirSync('test/results', { recursive: true });
	writeFileSync(`test/results/${name}.json`, `${JSON.stringify(result, null, '\t')}\n`);
}

/** Returns the current commit, with "+" appended if the working tree has changes other than result files. */
function currentCommit(): string {
	const git = (...args: string[]): string => spawnSync('git', args, { encoding: 'utf8' }).stdout.trim();
	const isChanged = git('status', '--porcelain', '--', '.', ':!test/results', ':!bench/results') !== '';
	return `${git('rev-parse', 'HEAD')}${isChanged ? '+' : ''}`;
}

await main(process.argv.slice(2));
