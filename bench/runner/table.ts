/** Formats the runs of one step for a terminal. Pure. */
import { keysOf } from '../harness/options.ts';
import { ratiosOf, type Samples, spread, valuesOf } from '../harness/results.ts';
import { aligned, FIGURES, type Figure, showNumber } from '../harness/sample.ts';

/** These are shown only on request. */
const DETAILS: readonly Figure[] = [
	'p50',
	'p99',
	'p999',
	'writeP999',
	'getP999',
	'eventP50',
	'eventP99',
	'busiestThread',
	'wakeUps',
	'written',
	'clientCpu',
];

/** Each ratio is the median of the ratios of the paired runs. `old` is the last release with the same placement. */
export function describeStep(results: Samples, step: string, systems: readonly string[], hasDetails = false): string {
	const reference = systems.find((system) => system.startsWith('etcd')) ?? systems[0] ?? '';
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
	const shown = keysOf(FIGURES).filter((figure) => hasDetails || !DETAILS.includes(figure));
	return aligned([[step, 'system', 'median', `/ ${reference}`, '/ old', 'runs'], ...shown.flatMap(rowsOf)]);
}
