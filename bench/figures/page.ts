/** Puts the recorded figures between the markers of the README and the performance page. tidy/figures.test.ts checks that both are current. */
import { readFileSync, writeFileSync } from 'node:fs';
import { recordOf } from '../harness/report.ts';
import { coresChart, coresLines, scalingLines } from './cores.ts';
import { jobsChart, jobsLines } from './jobs.ts';
import { PUBLISHED_CASES } from './rows.ts';
import { headlineLines, latencyChart, PAGE, type RecordedCase, sectionLines, sourceLines } from './tables.ts';

const BEGINNING = '<!-- figures, written by npm run bench -- figures -->';
const END = '<!-- end of figures -->';

/** Returns the new content of each file that shows figures, by its path. */
export function renderFigures(read: (path: string) => string): Readonly<Record<string, string>> {
	const readCase = (name: RecordedCase['name']): RecordedCase => ({ ...JSON.parse(read(recordOf(name))), name });
	const cases = PUBLISHED_CASES.map(readCase);
	const cores = readCase('cores');
	const jobs = readCase('jobs');
	const runs = { samples: cases.flatMap(({ samples }) => samples) };
	const withLines = (path: string, lines: readonly string[]): string => {
		const text = read(path);
		const from = text.indexOf(BEGINNING);
		const to = text.indexOf(END);
		if (from < 0 || to < from) {
			throw new Error(`${path}: the markers ${BEGINNING} and ${END} are missing or out of order`);
		}
		return [text.slice(0, from) + BEGINNING, ...lines, text.slice(to)].join('\n');
	};
	return {
		'README.md': withLines('README.md', [...headlineLines(runs), ...scalingLines(cores)]),
		[PAGE]: withLines(PAGE, ['', ...sourceLines(cases), ...sectionLines(runs), ...jobsLines(jobs), ...coresLines(cores), '']),
		'docs/images/latency.svg': latencyChart(runs),
		'docs/images/jobs.svg': jobsChart(jobs),
		'docs/images/cores.svg': coresChart(cores),
	};
}

export function writeFigures(): void {
	for (const [path, content] of Object.entries(renderFigures((file) => readFileSync(file, 'utf8')))) {
		writeFileSync(path, content);
		console.log(`wrote ${path}`);
	}
}
