/** Puts the recorded figures between the markers of the README and the performance page. tidy/figures.test.ts checks that both are current. */
import { readFileSync, writeFileSync } from 'node:fs';
import { recordOf } from '../conditions/command.ts';
import { PUBLISHED_CASES } from './rows.ts';
import { headlineLines, latencyChart, PAGE, type RecordedCase, sectionLines, sourceLines } from './tables.ts';

const BEGINNING = '<!-- figures, written by npm run bench -- figures -->';
const END = '<!-- end of figures -->';

/** Returns the new content of each file that shows figures, by its path. */
export function renderFigures(read: (path: string) => string): Readonly<Record<string, string>> {
	const cases = PUBLISHED_CASES.map((name): RecordedCase => ({ ...JSON.parse(read(recordOf(name))), name }));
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
		'README.md': withLines('README.md', headlineLines(runs)),
		[PAGE]: withLines(PAGE, ['', ...sourceLines(cases), ...sectionLines(runs), '']),
		'docs/images/latency.svg': latencyChart(runs),
	};
}

export function writeFigures(): void {
	for (const [path, content] of Object.entries(renderFigures((file) => readFileSync(file, 'utf8')))) {
		writeFileSync(path, content);
		console.log(`wrote ${path}`);
	}
}
