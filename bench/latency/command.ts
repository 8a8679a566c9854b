/** `npm run bench -- latency`: runs the latency cases, prints their medians, and draws them. */
import { isEtcdBuilt } from '../../test/support/from-etcd/etcd-from-go.ts';
import { isBuilt } from '../../test/support/processes/built.ts';
import { list, oneOf, parseOptions, text } from '../harness/options.ts';
import { resultPath, setUp } from '../harness/report.ts';
import { RUN_OPTIONS, selectCases } from '../runner/case.ts';
import { runCases } from '../runner/run-cases.ts';
import { COMPARED } from '../runner/systems.ts';
import { LATENCY_OPTIONS, latencyCases, SCENARIOS } from './cases.ts';
import { describeLatencies, drawLatencies } from './report.ts';

const OVERVIEW = ['requests', 'failover'];
const USUAL_SCENARIOS = [...SCENARIOS].flatMap(([name, { members }]) => (members <= 3 ? [name] : []));
const CASE_NAMES = [...OVERVIEW, ...SCENARIOS.keys()];
const OPTIONS = {
	cases: list(null, oneOf(CASE_NAMES), `any of ${CASE_NAMES.join(', ')} (${OVERVIEW}; with --rates, the scenarios of up to three members)`),
	...LATENCY_OPTIONS,
	out: text('NAME', null, 'bench/results/NAME.json and NAME.svg'),
	...RUN_OPTIONS,
};

export async function benchLatency(args: readonly string[]): Promise<void> {
	const options = parseOptions('latency [options]', OPTIONS, args);
	const systems = options.systems ?? COMPARED.filter((system) => system !== 'etcd' || isEtcdBuilt());
	const names = options.cases ?? (options.rates === null ? OVERVIEW : USUAL_SCENARIOS);
	const cases = selectCases(latencyCases({ ...options, systems }), names, options);
	const report = setUp('latency', { ...options, noBuild: options.noBuild || isBuilt() }, options.out && resultPath(options.out));
	await runCases(cases, { ...options, hasSummary: true }, report);
	report.progress.print(`\n${describeLatencies(report, systems)}\n`);
	console.log('All members run on this machine. --placement own gives each actor a thread, and single uses one thread in total.');
	if (options.systems === null && !systems.includes('etcd')) {
		console.log('To build etcd and compare with it, run: npm run bench -- latency --systems etcd,own,single');
	}
	report.finish({ svg: drawLatencies(report, systems) });
}
