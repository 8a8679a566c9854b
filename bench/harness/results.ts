/** The runs in a result file, and the series, ratios and tables that are derived from them. Pure. */
import { keysOf } from './options.ts';
import { FIGURES, type Figure, type Sample, showNumber } from './sample.ts';

export interface Measured extends Pick<Sample, 'figures'>, Partial<Pick<Sample, 'errors' | 'threads' | 'lists'>> {
	/** Printed below the figures. */
	readonly notes?: readonly string[];
	/** The figures that the suite compares with the last release. */
	readonly guarded?: readonly Figure[];
}

/** One run of one step on one system. Runs with the same number were consecutive, so noise on the machine affected them alike. */
export interface Measurement extends Measured {
	readonly step: string;
	readonly system: string;
	readonly run: number;
}

export interface Samples<Each extends Measurement = Measurement> {
	readonly samples: readonly Each[];
}

export interface Series {
	readonly step: string;
	readonly system: string;
	readonly figure: Figure;
}

export function spread(values: readonly number[]): Readonly<Record<'min' | 'median' | 'max', number>> {
	const sorted = [...values].sort((a, b) => a - b);
	const middle = (sorted.length - 1) / 2;
	const median = ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2;
	return { min: sorted[0] ?? Number.NaN, median, max: sorted.at(-1) ?? Number.NaN };
}

/** Formats several values as min / median / max. A ratio of 0 to 0 cannot be sorted, and is left out. */
export function showSpread(values: readonly number[]): string {
	const { min, median, max } = spread(values.filter((value) => !Number.isNaN(value)));
	return (values.length > 1 ? [min, median, max] : values).map(showNumber).join(' / ');
}

/** Groups values by key, in the order in which the keys first appear. */
export function grouped<T>(values: readonly T[], keyOf: (value: T) => string): readonly (readonly [string, readonly T[]])[] {
	return [...new Set(values.map(keyOf))].map((key) => [key, values.filter((value) => keyOf(value) === key)]);
}

export function samplesOf<Each extends Measurement>({ samples }: Samples<Each>, { step, system }: Omit<Series, 'figure'>): readonly Each[] {
	return samples.filter((sample) => sample.step === step && sample.system === system);
}

export function valuesOf(results: Samples, series: Series): readonly number[] {
	return samplesOf(results, series).flatMap(({ figures }) => figures[series.figure] ?? []);
}

/** One ratio for each run that has both figures. */
export function ratiosOf(results: Samples, of: Series, to: Series): readonly number[] {
	return samplesOf(results, of).flatMap(({ run, figures }) => {
		const ours = figures[of.figure];
		const theirs = samplesOf(results, to).find((other) => other.run === run)?.figures[to.figure];
		return ours === undefined || theirs === undefined ? [] : [ours / theirs];
	});
}

/** Returns a heading and a row for each figure of the step, with every system's values and the ratios of the first system to the others. */
export function tableOf(results: Samples, step: string): readonly (readonly string[])[] {
	const [first = '', ...others] = new Set(results.samples.filter((sample) => sample.step === step).map(({ system }) => system));
	const rows = keysOf(FIGURES).flatMap((figure) => {
		const of = (system: string): Series => ({ step, system, figure });
		const values = [first, ...others].map((system) => valuesOf(results, of(system)));
		const ratios = others.map((system) => ratiosOf(results, of(first), of(system)));
		return values.flat().length === 0 ? [] : [[`  ${FIGURES[figure].join(' ')}`, ...[...values, ...ratios].map(showSpread)]];
	});
	return [[step, first, ...others, ...others.map((system) => `${first} / ${system}`)], ...rows];
}

/** Returns a line for each note and each kind of error in the runs of the step. */
export function notesOf({ samples }: Samples, step: string): readonly string[] {
	const runs = samples.filter((sample) => sample.step === step);
	return runs.flatMap(({ system, run, notes = [], errors = {} }) => {
		const failures = Object.entries(errors).map(([message, count]) => `ERRORS ${count}: ${message}`);
		return [...notes, ...failures].map((note) => `  ${system}, run ${run}: ${note}`);
	});
}

/** Serializes to JSON with one line per sample and five significant digits. JSON has no Infinity or NaN, so such figures become null. */
export function serialize({ samples = [], ...head }: { readonly samples?: readonly object[] }): string {
	const rounded = (_: string, value: unknown): unknown => (typeof value === 'number' ? Number(value.toPrecision(5)) : value);
	const lines = samples.map((sample) => JSON.stringify(sample, rounded));
	return `${JSON.stringify(head).slice(0, -1)},"samples":[\n${lines.join(',\n')}\n]}\n`;
}
