/**
 * `npm run bench -- figures`: writes the tables of docs/reference/performance.md and the headline figures of the README between their markers, from
 * the recorded runs in bench/results. tidy/figures.test.ts checks that both files match those runs.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { RESULTS, type Results } from '../suite/results.ts';
import { gainLines } from './gains.ts';
import { headlineChart, headlineLines, OVERVIEW } from './headline.ts';
import { caseSections, projectionTable, sourceLines, summaryLines } from './tables.ts';

export const PAGE = 'docs/reference/performance.md';
const CHART = 'docs/images/latency.svg';
const README = 'README.md';
const BEGINNING = '<!-- figures, written by npm run bench -- figures -->';
const HEADLINE = '<!-- headline, written by npm run bench -- figures -->';
const GAINS = '<!-- gains and losses, written by npm run bench -- figures -->';
const END = '<!-- end of figures -->';

/** Returns the page with the recorded figures inserted. Throws if a marker is missing. */
export function withFigures(page: string, read: (path: string) => string): string {
	const from = page.indexOf(BEGINNING);
	const to = page.indexOf(END);
	if (from < 0 || to < from) {
		throw new Error(`${PAGE}: the marks ${BEGINNING} and ${END} are missing or out of order`);
	}
	return `${page.slice(0, from)}${BEGINNING}\n\n${section(JSON.parse(read(RESULTS)) as Results)}\n\n${page.slice(to)}`;
}

/** Returns the README with the figures of the recorded overview inserted. */
export function withHeadline(readme: string, read: (path: string) => string): string {
	return withLines(readme, HEADLINE, headlineLines(JSON.parse(read(OVERVIEW))));
}

export function withGains(readme: string, read: (path: string) => string): string {
	return withLines(readme, GAINS, gainLines(read));
}

function withLines(readme: string, mark: string, lines: readonly string[]): string {
	const from = readme.indexOf(mark);
	const to = readme.indexOf(END, from);
	if (from < 0 || to < 0) {
		throw new Error(`${README}: the marks ${mark} and ${END} are missing or out of order`);
	}
	return `${readme.slice(0, from)}${mark}\n${lines.join('\n')}\n${readme.slice(to)}`;
}

export function writeFigures(): void {
	const read = (path: string): string => readFileSync(path, 'utf8');
	writeFileSync(PAGE, withFigures(read(PAGE), read));
	writeFileSync(README, withGains(withHeadline(read(README), read), read));
	writeFileSync(CHART, headlineChart(JSON.parse(read(OVERVIEW))));
}

function section(results: Results): string {
	const projection = projectionTable(results);
	const aboutProjection = [
		'These runs use one member at full load, with eight API workers (the actors that serve clients), after a warm-up of 8 to 13 s.',
		'Puts and gets use 64 connections, and the Kubernetes mix uses three.',
		'If every thread has its own core, the busiest thread limits the throughput.',
		"All CPU times are per request. The projected limit is 1 s divided by that thread's CPU time per request.",
		'**The last column is a projection, not a measurement.** It ignores disk limits.',
		'It also ignores that batches become smaller, and therefore less efficient, when threads do not have to wait for a core.',
	];
	return [
		...['## Summary', '', ...summaryLines(results), ''],
		...['## The run', '', ...sourceLines(results)],
		...caseSections(results),
		...(projection.length === 0 ? [] : ['', '## More cores: a projection', '', ...aboutProjection, '', ...projection]),
	].join('\n');
}
