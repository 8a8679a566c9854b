/** The committed report of `npm run prove -- release`. It has one line of JSON for each long test, sorted by name. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

export const REPORT = 'test/release-report.jsonl';

export interface ReportEntry {
	readonly row: string;
	readonly result: 'passed' | 'failed';
	readonly size: string;
	readonly commit: string;
	/** The version in package.json during the test. The entry qualifies only the release that follows this version. */
	readonly follows: string;
	readonly seed: string | null;
	readonly passed: number;
	readonly failed: number;
	/** How many runs of this test have failed for this release. A later pass does not reset the count. */
	readonly failedRuns: number;
	readonly date: string;
	readonly seconds: number;
	/** Set while the test waits to be repeated. It then counts as missing. */
	readonly isOutdated?: true;
}

/** Omits the entries of other releases. */
export function readReport({ path, version }: { path: string; version: string }): Map<string, ReportEntry> {
	const entries = readEntries(path).filter(({ follows }) => follows === version);
	return new Map(entries.map((entry) => [entry.row, entry]));
}

export function readEntries(path: string): readonly ReportEntry[] {
	const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
	return lines.flatMap((line, i): ReportEntry[] => {
		try {
			return line === '' ? [] : [JSON.parse(line)];
		} catch (error) {
			throw new Error(`${path}: line ${i + 1} is not valid JSON`, { cause: error });
		}
	});
}

/** Replaces the file atomically, so that an interruption loses no earlier result. */
export function recordEntry(path: string, entry: ReportEntry): void {
	const entries = readReport({ path, version: entry.follows }).set(entry.row, entry);
	const lines = [...entries.keys()].sort().map((row) => `${JSON.stringify(entries.get(row))}\n`);
	writeFileSync(`${path}.tmp`, lines.join(''), { flush: true });
	renameSync(`${path}.tmp`, path);
}
