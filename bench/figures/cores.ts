/** Renders the recorded case `cores` as a section of the performance page, and as a chart of throughput against threads. Pure. */

import { drawPlot, evenTicks, type PlotLine, type Point, standalone } from '../../src/admin/ctl/bench/svg-plot.ts';
import { CASES } from '../conditions/cases.ts';
import { MACHINE_LIMIT_PERCENT } from '../conditions/slow-cores.ts';
import { keysOf } from '../harness/options.ts';
import { ratiosOf, samplesOf, spread } from '../harness/results.ts';
import { showNumber, sum } from '../harness/sample.ts';
import { describeHost, medianOf, PAGE, type RecordedCase, table } from './tables.ts';

const { systems: SYSTEMS, steps: STEPS } = CASES.cores;
const LOADS = keysOf(STEPS).map((name) => ({ name, step: `cores/${name}` }));
const TITLE = 'Emulated cores: each thread is limited to a tenth of a core';

export function coresLines(runs: RecordedCase): readonly string[] {
	const rows = SYSTEMS.map((system) => {
		const [placement, workers = '1'] = system.split('/');
		return [`\`${placement}\``, workers, String(threadsOf(runs, system)), ...LOADS.map(({ step }) => cellOf(runs, step, system))];
	});
	const hasMarks = SYSTEMS.some((system) => LOADS.some(({ step }) => wasMachineLimit(runs, step, system)));
	return [
		'',
		'## More cores, emulated',
		'',
		`![${TITLE}](../images/cores.svg)`,
		'',
		...table(['Placement', 'API workers', 'Threads', ...LOADS.map(({ name }) => `${name}, /s and ratio to \`single\``)], rows),
		...(hasMarks ? ['', '† The real machine was the limit, so this figure does not emulate more cores.'] : []),
		'',
		`Measured with commit ${runs.machine.commit}${runs.machine.isDirty ? ' with changes' : ''}, ${describeHost(runs.machine)}.`,
	];
}

/** The README's sentence on scaling. */
export function scalingLines(runs: RecordedCase): readonly string[] {
	const series = { step: 'cores/mix', system: 'own/4', figure: 'throughput' } as const;
	const { median } = spread(ratiosOf(runs, series, { ...series, system: 'single' }));
	return [
		'',
		`In an [emulation of many slow cores](${PAGE}#more-cores-emulated), a member with four API workers has`,
		`**${median.toFixed(1)} times** the throughput of a member on one thread, for a Kubernetes-like load of writes, watches and lists.`,
	];
}

export function coresChart(runs: RecordedCase): string {
	const lines = LOADS.flatMap(({ name, step }, color): readonly PlotLine[] => {
		const points = SYSTEMS.map((system): Point => [threadsOf(runs, system), medianOf(runs, step, 'throughput', system)]);
		const limited = SYSTEMS.findIndex((system) => wasMachineLimit(runs, step, system));
		if (limited < 0) {
			return [{ name, color, dash: 0, points }];
		}
		return [
			{ name, color, dash: 0, points: points.slice(0, limited) },
			{ name: `${name}, limited by the real machine`, color, dash: 2, points: points.slice(Math.max(0, limited - 1)) },
		];
	});
	const ticks = SYSTEMS.map((system) => ({ at: threadsOf(runs, system), text: `${threadsOf(runs, system)} (${system.split('/').at(-1)})` }));
	const highest = Math.max(...lines.flatMap(({ points }) => points.map(([, throughput]) => throughput)));
	const x = { title: 'threads (in parentheses: single, or the API workers of own)', isLogarithmic: false, ticks };
	return standalone(drawPlot({ title: TITLE, x, y: { title: 'requests per second', isLogarithmic: false, ticks: evenTicks(0, highest) }, lines }));
}

function cellOf(runs: RecordedCase, step: string, system: string): string {
	const series = { step, system, figure: 'throughput' } as const;
	const { min, median, max } = spread(ratiosOf(runs, series, { ...series, system: 'single' }));
	const ratio = system === 'single' ? '' : `: **${showNumber(median)}** (${showNumber(min)} to ${showNumber(max)})`;
	const failed = sum(samplesOf(runs, series).flatMap(({ errors = {} }) => Object.values(errors)));
	const mark = wasMachineLimit(runs, step, system) ? ' †' : '';
	return `${showNumber(medianOf(runs, step, 'throughput', system))}${mark}${ratio}${failed > 0 ? `, ${failed} failed requests` : ''}`;
}

function threadsOf(runs: RecordedCase, system: string): number {
	return medianOf(runs, 'cores/puts', 'actorThreads', system);
}

function wasMachineLimit(runs: RecordedCase, step: string, system: string): boolean {
	return medianOf(runs, step, 'machineLoad', system) >= MACHINE_LIMIT_PERCENT;
}
