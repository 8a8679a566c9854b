/** `npm run bench -- latency`: measures the overview or fixed rates, and writes the results as JSON, as a chart and as a page. */
import { isEtcdBuilt } from '../../test/support/from-etcd/etcd-from-go.ts';
import { isBuilt } from '../../test/support/processes/built.ts';
import { announceDuration } from '../harness/progress.ts';
import { type Report, resultPath, setUp } from '../harness/report.ts';
import { HELP, type OverviewOptions, parseOverviewOptions, parseRateOptions, type RateOptions, selectsRates } from './options.ts';
import { measureOverview } from './overview.ts';
import { measureRates } from './rates.ts';
import { describeOverview, drawOverview, drawRates, htmlReport } from './report.ts';

export async function benchLatency(args: readonly string[]): Promise<void> {
	if (args.includes('--help')) {
		console.log(HELP);
		return;
	}
	const { report, svg } = await (selectsRates(args) ? runRates(parseRateOptions(args)) : runOverview(parseOverviewOptions(args)));
	report.finish({ svg, html: htmlReport(report.head, report.samples, svg) });
}

interface Outcome {
	readonly report: Report;
	readonly svg: string;
}

async function runOverview(options: OverviewOptions): Promise<Outcome> {
	announceDuration('up to three minutes');
	const systems = options.systems ?? [...(isEtcdBuilt() ? ['etcd'] : []), 'own', 'single'];
	const report = begin('overview', { ...options, systems });
	const samples = await measureOverview({ ...options, systems });
	report.samples.push(...samples);
	console.log(`\n${describeOverview(samples, systems)}\n`);
	console.log(`${options.members} members on this machine. --placement own gives each actor a thread, and single uses one thread in total.`);
	if (options.systems === null && !systems.includes('etcd')) {
		console.log('To build etcd and compare with it, run: npm run bench -- latency --systems etcd,own,single');
	}
	return { report, svg: drawOverview(samples, systems) };
}

async function runRates(options: RateOptions): Promise<Outcome> {
	announceDuration(options.quick ? 'a few minutes' : 'about two hours for two systems');
	const systems = [...new Set([...(options.systems ?? ['quorate']), ...options.against])];
	const report = begin('leader-latency', { ...options, systems });
	await measureRates(report, { ...options, systems });
	return { report, svg: drawRates(report.samples, systems) };
}

function begin(kind: string, options: OverviewOptions | RateOptions): Report {
	return setUp(kind, { ...options, noBuild: options.noBuild || isBuilt() }, options.out && resultPath(options.out));
}
