/** `npm run prove -- release`: runs the long tests at their release size, and keeps the report. See docs/internals/releases.md. */
import type { ProveRow } from '../proofs/rows/row.ts';
import { readReport, recordEntry } from './prove-report.ts';
import { type prove, type RowRun, releaseSize } from './prove-run.ts';

export interface Qualification {
	/** The path of the report. */
	readonly path: string;
	/** The version in package.json. */
	readonly version: string;
	readonly rows: Readonly<Record<string, ProveRow>>;
}

interface Selection {
	/** If false, only the rows without a result run. */
	readonly repeats: boolean;
	readonly minutesMax: number;
}

interface Ports {
	readonly prove: (run: RowRun) => ReturnType<typeof prove>;
	nowMinutes(): number;
	log(line: string): void;
}

const EXIT_FAILED = 1;
const EXIT_INCOMPLETE = 3;
const COMMIT_DIGITS = 12;

export async function qualify(qualification: Qualification, { repeats, minutesMax }: Selection, ports: Ports): Promise<void> {
	const { path, version, rows } = qualification;
	const names = repeats ? Object.keys(rows) : rowsByState(qualification).missing;
	markOutdated(qualification, names);
	const began = ports.nowMinutes();
	for (const [i, name] of names.entries()) {
		const row = rows[name];
		const elapsed = ports.nowMinutes() - began;
		const title = `[${i + 1}/${names.length}] ${name}, about ${row.release.minutes} min`;
		if (elapsed + row.release.minutes > minutesMax) {
			ports.log(`${title}: not run, because of --minutes ${minutesMax}`);
			continue;
		}
		ports.log(`${title}; ${Math.round(elapsed)} min elapsed, about ${minutesOf(qualification, names.slice(i))} min left`);
		const earlier = readReport(qualification).get(name);
		// Another seed could pass without a fix.
		const earlierSeed = earlier?.result === 'failed' ? earlier.seed : null;
		const { result, commit, seed, passed, failed, date, seconds } = await ports.prove({ name, row, size: releaseSize(row), earlierSeed });
		recordEntry(path, {
			row: name,
			result,
			size: describeSize(row),
			commit: commit.slice(0, COMMIT_DIGITS),
			follows: version,
			seed,
			passed,
			failed,
			failedRuns: (earlier?.failedRuns ?? 0) + (result === 'failed' ? 1 : 0),
			date,
			seconds,
		});
	}
}

export function summarize(qualification: Qualification): { readonly text: string; readonly exitCode: number } {
	const { passed, failed, missing } = rowsByState(qualification);
	const lines = [`long tests since ${qualification.version}: ${passed.length} passed, ${failed.length} failed, ${missing.length} missing`];
	const report = readReport(qualification);
	for (const [commit, names] of Map.groupBy(passed, (name) => report.get(name)?.commit)) {
		lines.push(`passed at commit ${commit}: ${names.length}`);
	}
	let exitCode = 0;
	if (missing.length > 0) {
		lines.push(`missing (about ${minutesOf(qualification, missing)} min): ${missing.join(' ')}`, '  to continue: npm run prove -- release');
		exitCode = EXIT_INCOMPLETE;
	}
	if (failed.length > 0) {
		lines.push(`failed: ${failed.join(' ')}`, `  after a fix: npm run prove -- release ${failed.join(' ')}`);
		exitCode = EXIT_FAILED;
	}
	return { text: lines.join('\n'), exitCode };
}

/** If a repetition is interrupted, the results from before the fix must not qualify the release. */
function markOutdated(qualification: Qualification, names: readonly string[]): void {
	for (const entry of readReport(qualification).values()) {
		if (names.includes(entry.row)) {
			recordEntry(qualification.path, { ...entry, isOutdated: true });
		}
	}
}

/** A result of another size does not count. */
function rowsByState(qualification: Qualification): Readonly<Record<'passed' | 'failed' | 'missing', readonly string[]>> {
	const report = readReport(qualification);
	const states = { passed: [], failed: [], missing: [] };
	for (const [name, row] of Object.entries(qualification.rows)) {
		const entry = report.get(name);
		if (entry?.size === describeSize(row) && entry.isOutdated !== true) {
			states[entry.result === 'passed' ? 'passed' : 'failed'].push(name);
		} else {
			states.missing.push(name);
		}
	}
	return states;
}

export function describeSize(row: ProveRow): string {
	const { environment, placements } = releaseSize(row);
	const variables = Object.keys(environment).filter((name) => name !== 'QUORATE_DIST');
	return [...variables.sort().map((name) => `${name}=${environment[name]}`), ...placements].join(' ') || 'full';
}

function minutesOf({ rows }: Qualification, names: readonly string[]): number {
	return Math.ceil(names.reduce((sum, name) => sum + rows[name].release.minutes, 0));
}
