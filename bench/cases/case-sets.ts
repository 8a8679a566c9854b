/** The named cases of `npm run bench -- load`. They come in sets, each with its own options and result file. */
import { parseOptions, SET_UP, type Table, type Values } from '../harness/options.ts';
import { announceDuration } from '../harness/progress.ts';
import { type Report, resultPath, setUp } from '../harness/report.ts';
import { JOB_NAMES, JOB_OPTIONS, measureJobs } from './jobs.ts';
import { MILLION_OPTIONS, measureMillionKeys } from './million-keys.ts';
import { measureTargets, TARGET_NAMES, TARGET_OPTIONS } from './targets.ts';

interface CaseSet {
	readonly name: string;
	readonly takes: string;
	readonly cases: readonly string[];
	/** The flag that selects some of the cases. */
	readonly selector: string | null;
	/** Null for a file that is named by the time and the commit. */
	readonly path: string | null;
	readonly options: Table;
	/** `options` has the values of the set's own table. */
	measure(report: Report, options: Values<Table>): Promise<void>;
}

export const CASE_SETS: readonly CaseSet[] = [
	{
		name: 'jobs',
		takes: 'about ten minutes',
		cases: JOB_NAMES,
		selector: '--jobs',
		path: resultPath('jobs'),
		options: JOB_OPTIONS,
		measure: measureJobs,
	},
	{
		name: 'targets',
		takes: 'about half an hour',
		cases: TARGET_NAMES,
		selector: '--cases',
		path: resultPath('targets'),
		options: TARGET_OPTIONS,
		measure: measureTargets,
	},
	{ name: 'million-keys', takes: 'about ten minutes', cases: [], selector: null, path: null, options: MILLION_OPTIONS, measure: measureMillionKeys },
];

/** The arguments begin with the name of a set, or with names of cases of one set. Returns null if they do not. */
export function parseCases(args: readonly string[]) {
	const [first = ''] = args;
	const set = CASE_SETS.find(({ name, cases }) => name === first || cases.includes(first));
	if (set === undefined) {
		return null;
	}
	const names = args.slice(
		0,
		[...args, '-'].findIndex((arg) => arg.startsWith('-')),
	);
	const chosen = names.filter((name) => name !== set.name);
	const other = chosen.find((name) => !set.cases.includes(name));
	if (other !== undefined) {
		throw new Error(`${other} is not one of the cases of ${set.name}, so it cannot run together with ${first}`);
	}
	const selection = chosen.length === 0 ? [] : [`${set.selector}=${chosen.join(',')}`];
	return { set, options: parseOptions(`load ${set.name} [options]`, { ...set.options, ...SET_UP }, [...selection, ...args.slice(names.length)]) };
}

export async function runCases({ set, options }: NonNullable<ReturnType<typeof parseCases>>): Promise<void> {
	announceDuration(set.takes, `the whole set "${set.name}"`);
	const report = setUp(set.name, options, set.path);
	await set.measure(report, options);
	report.finish();
}
