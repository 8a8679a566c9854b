/** Formats the runs of one step of `bench -- conditions` for a terminal. Pure. */
import { keysOf } from '../harness/options.ts';
import { notesOf, ratiosOf, type Samples, spread, valuesOf } from '../harness/results.ts';
import { aligned, FIGURES, type Figure, showNumber } from '../harness/sample.ts';

/** These are only in the result file. */
const DETAILS: readonly Figure[] = ['p50', 'p99', 'max', 'eventP50', 'eventP99', 'list', 'busiestThread', 'wakeUps', 'written', 'clientCpu', 'time'];

/** Each ratio is the median of the ratios of the paired runs. `old` is the last release with the same placement. */
export function describeStep(results: Samples, step: string, systems: readonly string[], reference = 'etcd'): string {
	const rowsOf = (figure: Figure): readonly (readonly string[])[] => {
		const rows = systems.flatMap((system) => {
			const series = { step, system, figure };
			const values = valuesOf(results, series);
			const ratios = [reference, system.replace(/^(\w+-)?/, 'old-')].map((other) => {
				const { median } = spread(ratiosOf(results, series, { ...series, system: other }).filter((ratio) => !Number.isNaN(ratio)));
				return other === system || Number.isNaN(median) ? '-' : showNumber(median);
			});
			return values.length === 0 ? [] : [[system, showNumber(spread(values).median), ...ratios, values.map(showNumber).join(' ')]];
		});
		return rows.map((row, i) => [i === 0 ? `  ${FIGURES[figure].join(' ')}` : '', ...row]);
	};
	const shown = keysOf(FIGURES).filter((figure) => !DETAILS.includes(figure));
	return [aligned([[step, 'system', 'median', `/ ${reference}`, '/ old', 'runs'], ...shown.flatMap(rowsOf)]), ...notesOf(results, step)].join('\n');
}
