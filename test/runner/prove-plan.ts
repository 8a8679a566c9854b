/** Decides which long tests a release needs, and adds up their durations. */
import { describeSize, type Qualification } from './prove-release.ts';
import { readEntries, readReport } from './prove-report.ts';

/** An optional row counts once it has run for this release, so that its failure prevents the release. */
export function requiredRows(qualification: Qualification): Qualification['rows'] {
	const report = readReport(qualification);
	return Object.fromEntries(Object.entries(qualification.rows).filter(([name, { release }]) => release.isOptional !== true || report.has(name)));
}

/** Uses the recorded duration of a pass at the row's present size, also from the previous release. A failed run may have ended early. */
export function planOf({ path, rows }: Omit<Qualification, 'version'>): string {
	const passes = readEntries(path).filter(({ result }) => result === 'passed');
	const lines: string[] = [];
	let total = 0;
	for (const [name, row] of Object.entries(rows)) {
		const entry = passes.find((each) => each.row === name && each.size === describeSize(row));
		const minutes = entry === undefined ? row.release.minutes : entry.seconds / 60;
		const source = entry === undefined ? 'estimated' : 'recorded';
		lines.push(`${name.padEnd(22)}${minutes.toFixed(1).padStart(6)} min, ${source}${row.release.isOptional ? ', optional' : ''}`);
		total += minutes;
	}
	return [...lines, `total of ${lines.length} tests: ${Math.ceil(total)} min (${(total / 60).toFixed(1)} h)`].join('\n');
}
