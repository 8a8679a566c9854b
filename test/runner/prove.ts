/** The command line of `npm run prove`, which runs the long tests. */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { planOf, requiredRows } from './prove-plan.ts';
import { qualify, summarize } from './prove-release.ts';
import { REPORT } from './prove-report.ts';
import { PROVE_GROUPS, PROVE_ROWS, rowsNamed } from './prove-rows.ts';
import { currentCommit, fullSize, prove, type RowRun } from './prove-run.ts';
import { installClients } from './setup.ts';

const USAGE = `usage: npm run prove -- NAME...          runs tests or groups (or all) at their full size
       npm run prove -- release          runs the required tests that ${REPORT} lacks, at their release size
       npm run prove -- release NAME...  runs or repeats these tests or groups, also optional ones, at their release size
options of release:
       --minutes N                       starts only the tests that are expected to end within N minutes
       --check                           lists the missing and failed tests, and runs none
       --plan                            lists the tests with their durations and the total, and runs none`;
const EXIT_USAGE = 2;
/** Besides the variables in the table of long tests, these also change what a test does. */
const SELECTING_VARIABLES = ['TEST_PLACEMENT', 'QUORATE_TEST_SERVER', 'CASES', 'CLIENTS', 'LOADS', 'SAMPLES', 'SCALE', 'SOURCE_VERSION', 'WATCHERS'];

class UsageError extends Error {}

function drawSeed(): string {
	return String(randomInt(1, 2 ** 31));
}

function listRows(): void {
	console.log(USAGE);
	for (const [group, { proves, rows }] of Object.entries(PROVE_GROUPS)) {
		console.log(`\n${group}: ${proves}`);
		for (const [name, { shows, parts }] of Object.entries(rows)) {
			console.log(`  ${name.padEnd(20)} ${shows}${parts === undefined ? '' : ` (parts: ${Object.keys(parts).join(', ')})`}`);
		}
	}
}

function requireKnown(names: readonly string[]): void {
	const unknown = names.filter((name) => rowsNamed(name).length === 0);
	if (unknown.length > 0) {
		listRows();
		throw new UsageError(`unknown row: ${unknown.join(', ')}`);
	}
}

async function proveFull(names: readonly string[]): Promise<number> {
	requireKnown(names);
	const runs = names.flatMap((given) =>
		rowsNamed(given).map((name) => {
			const row = PROVE_ROWS[name];
			const part = row.parts?.[given];
			return part === undefined ? { name, row } : { name: given, row: { ...row, files: part } };
		}),
	);
	installClients(runs.flatMap(({ row }) => row.programs ?? []));
	const results = [];
	for (const { name, row } of runs) {
		results.push(await prove({ name, row, size: fullSize(row) }, drawSeed));
	}
	return results.every(({ result }) => result === 'passed') ? 0 : 1;
}

async function proveRelease(args: string[]): Promise<number> {
	const options = { minutes: { type: 'string' }, check: { type: 'boolean' }, plan: { type: 'boolean' } } as const;
	const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
	requireKnown(positionals);
	const minutesMax = Number(values.minutes ?? Number.POSITIVE_INFINITY);
	if (!(minutesMax > 0)) {
		throw new UsageError(`--minutes must be a positive number, got ${JSON.stringify(values.minutes)}`);
	}
	const repeats = positionals.length > 0;
	const all = { path: REPORT, version: JSON.parse(readFileSync('package.json', 'utf8')).version, rows: PROVE_ROWS };
	const rows = repeats ? Object.fromEntries(positionals.flatMap(rowsNamed).map((name) => [name, PROVE_ROWS[name]])) : requiredRows(all);
	const qualification = { ...all, rows };
	if (values.plan === true) {
		console.log(planOf(qualification));
		return 0;
	}
	if (values.check !== true) {
		requireUnsetVariables();
		requireCommit();
		installClients(Object.values(rows).flatMap(({ programs }) => programs ?? []));
		const proveCommit = (run: RowRun) => {
			requireCommit();
			return prove(run, drawSeed);
		};
		await qualify(qualification, { repeats, minutesMax }, { prove: proveCommit, nowMinutes: () => performance.now() / 60_000, log: console.log });
	}
	const { text, exitCode } = summarize(qualification);
	console.log(text);
	return exitCode;
}

/** The tests inherit the environment, so a stray variable would make the sizes in the report untrue. */
function requireUnsetVariables(): void {
	const sizing = Object.values(PROVE_ROWS).flatMap(({ environment, release }) => Object.keys({ ...environment, ...release.environment }));
	const name = [...SELECTING_VARIABLES, ...sizing].find((each) => process.env[each] !== undefined);
	if (name !== undefined) {
		throw new UsageError(`${name}=${process.env[name]} would change the tests of a release: unset it`);
	}
}

function requireCommit(): void {
	if (!/^[\da-f]+$/.test(currentCommit())) {
		throw new UsageError('the report records the commit of each test, so release needs a git checkout without uncommitted changes');
	}
}

async function main(args: readonly string[]): Promise<number> {
	if (args.length === 0) {
		listRows();
		return EXIT_USAGE;
	}
	try {
		return await (args[0] === 'release' ? proveRelease(args.slice(1)) : proveFull(args));
	} catch (error) {
		if (!(error instanceof UsageError || String(error.code).startsWith('ERR_PARSE_ARGS'))) {
			throw error;
		}
		console.error(`npm run prove: ${error.message}`);
		return EXIT_USAGE;
	}
}

process.exitCode = await main(process.argv.slice(2));
