/**
 * `npm run bench -- compare A.json B.json`: reports which figures of two result files differ, and which differences are noise. If both files include
 * etcd, it compares the ratios to etcd, which depend less on the day and on the load of the machine.
 */
import { readFileSync } from 'node:fs';
import { ratioInterval } from '../../src/admin/ctl/bench/rank-test.ts';
import { keysOf } from './options.ts';
import { grouped, ratiosOf, type Samples, type Series, showSpread, spread, valuesOf } from './results.ts';
import { aligned, FIGURES } from './sample.ts';

export type Verdict = 'better' | 'worse' | 'noise' | 'too few runs';

interface Values {
	readonly before: readonly number[];
	readonly after: readonly number[];
	readonly isMoreBetter: boolean;
}

/** `system` is "quorate / etcd", for example, if ratios were compared. */
interface Difference extends Series, Values {
	readonly verdict: Verdict;
}

/** Fewer runs are inconclusive. See "Reading the results" in bench/README.md. */
const RUNS_MIN = 5;
/** With five runs on each side, this requires that the two ranges of values do not overlap. */
const FALSE_DIFFERENCE_RISK = 0.01;
const REFERENCE = 'etcd';

export function compareFiles(args: readonly string[]): void {
	const [before, after, ...more] = args;
	if (before === undefined || after === undefined || more.length > 0) {
		throw new Error('usage: npm run bench -- compare A.json B.json, with two result files from bench/results');
	}
	const differences = compare(read(before), read(after));
	if (differences.length === 0) {
		throw new Error(`${before} and ${after} have no row in common`);
	}
	console.log(describeDifferences(differences));
}

function read(path: string): Samples {
	// A failover without any write took infinitely long, which JSON stores as null.
	const file = JSON.parse(readFileSync(path, 'utf8'), (key, value) => (key === 'longestGap' ? (value ?? Number.POSITIVE_INFINITY) : value));
	if (file?.samples?.[0]?.step === undefined) {
		throw new Error(`${path} has no runs that can be compared`);
	}
	return file;
}

/** Compares the series that both files have, in the order of the first file. */
export function compare(first: Samples, second: Samples): readonly Difference[] {
	const all = first.samples.flatMap(({ step, system, figures }) =>
		keysOf(FIGURES).flatMap((figure) => (figure in figures ? [{ step, system, figure }] : [])),
	);
	const distinct = [...new Map(all.map((series) => [JSON.stringify(series), series])).values()];
	return distinct.flatMap((series) => {
		if (series.system === REFERENCE || valuesOf(second, series).length === 0) {
			return [];
		}
		const reference = { ...series, system: REFERENCE };
		const hasReference = [first, second].every((file) => valuesOf(file, reference).length > 0);
		const of = (file: Samples): readonly number[] => (hasReference ? ratiosOf(file, series, reference) : valuesOf(file, series));
		const values = { before: of(first), after: of(second), isMoreBetter: FIGURES[series.figure][1] === '/s' };
		return [{ ...series, ...values, system: hasReference ? `${series.system} / ${REFERENCE}` : series.system, verdict: verdictOf(values) }];
	});
}

/** A difference counts only if the whole confidence interval of the ratio lies on one side of 1. */
export function verdictOf({ before, after, isMoreBetter }: Values): Verdict {
	const [first, second] = [before, after].map((values) => values.filter((value) => !Number.isNaN(value)));
	if (first === undefined || second === undefined || first.length < RUNS_MIN || second.length < RUNS_MIN) {
		return 'too few runs';
	}
	const { low = 1, high = 1 } = ratioInterval({ before: first, after: second }, FALSE_DIFFERENCE_RISK) ?? {};
	const [isHigher, isLower] = [low > 1, high < 1];
	if (!isHigher && !isLower) {
		return 'noise';
	}
	return isHigher === isMoreBetter ? 'better' : 'worse';
}

function describeDifferences(differences: readonly Difference[]): string {
	const rows = differences.map(({ step, figure, system, before, after, verdict }) => {
		const change = verdict === 'noise' ? '' : `${((spread(after).median / spread(before).median - 1) * 100).toFixed(0)} %`;
		return [step, FIGURES[figure][0], system, showSpread(before), '->', showSpread(after), change, verdict];
	});
	const counts = grouped(differences, ({ verdict }) => verdict).map(([verdict, group]) => `${group.length} ${verdict}`);
	return `${aligned(rows)}\n${counts.join(', ')}`;
}
