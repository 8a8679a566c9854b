/** `npm run bench -- rates`: latency at constant request rates in several scenarios, and the time to the first write after a leader's kill. */
import { KEY_MODES } from '../harness/loads.ts';
import { parseOptions } from '../harness/options.ts';
import { type Report, resultPath, setUp } from '../harness/report.ts';
import { benchCases } from '../leadership/command.ts';
import { benchOverview } from '../overview/overview.ts';
import { htmlReport } from './html-report.ts';
import { KneeSearch, ladder } from './knee.ts';
import { isSustained } from './results.ts';
import { OPTIONS, type Options, QUICK, SCENARIOS } from './scenarios.ts';
import { Subject } from './subject.ts';

/** One scenario in one mode. */
interface Group {
	readonly title: string;
	readonly mode: keyof typeof KEY_MODES;
	readonly subjects: readonly Subject[];
	readonly showProgress: (what: string) => void;
}

const USAGE = 'rates [options]';
/** A system that misses this latency limit at some rate is saturated, and is not run at higher rates. */
const SATURATION_LIMIT_MS = 1_000;
/** A short run needs enough requests for a p99. */
const KNEE_RATE_MIN = 50;
const KNEE_PRECISION = 1.1;

/** `leader-latency` selects one of three benchmarks by its options. */
export function benchLeaderLatency(args: readonly string[]): Promise<void> {
	if (args.length === 0 || args.includes('--overview')) {
		return benchOverview(args);
	}
	if (args.some((arg) => /^--cases(=|$)/.test(arg))) {
		return benchCases(args);
	}
	console.error('With these options, leader-latency runs the long benchmark "rates". The short one is "latency".');
	return benchRates(args);
}

export async function benchRates(args: readonly string[]): Promise<void> {
	const options = parseOptions(USAGE, OPTIONS, args.includes('--quick') ? [...QUICK.split(' '), ...args] : args);
	const report = setUp('leader-latency', options, options.out && resultPath(options.out));
	const sizes: readonly number[] = options.members;
	const scenarios = SCENARIOS.filter(({ name, members }) => options.scenarios?.includes(name) ?? sizes.includes(members));
	const failOvers = SCENARIOS.filter(({ name }) => (options.failOver ?? (sizes.includes(3) ? ['3', '3-1ms'] : [])).includes(name));
	let done = 0;
	const showProgress = (what: string): void => report.progress.show(done / (scenarios.length + failOvers.length), what);
	for (const scenario of scenarios) {
		// A degraded link or member shows in writes, so only the first mode runs, which is put by default.
		const modes = scenario.link || scenario.slowLink || scenario.isOneDown ? options.modes.slice(0, 1) : options.modes;
		await Subject.withAll(scenario, options, async (subjects) => {
			for (const mode of modes) {
				await measureGroup(report, { title: `${scenario.name} ${mode}`, mode, subjects, showProgress }, options);
			}
		});
		done++;
	}
	for (const scenario of failOvers) {
		await Subject.withAll(scenario, options, (systems) =>
			report.alternate({ step: `fail-over ${scenario.name}`, systems, runs: options.kills }, (subject, kill) => {
				showProgress(`${scenario.name} ${subject.name}: kill ${kill} of ${options.kills}`);
				return subject.killLeader();
			}),
		);
		done++;
	}
	report.finish({ html: htmlReport(report.head, report.samples) });
}

/** Each run doubles the rate until every system saturates, and then searches for the knees. The systems alternate at each step. */
async function measureGroup(report: Report, { title, mode, subjects, showProgress }: Group, { rates, knees, runs }: Options): Promise<void> {
	const known = report.samples.length;
	const saturated = new Map<Subject, number>();
	const range = { ...rates, least: Math.min(KNEE_RATE_MIN, rates.first), precision: KNEE_PRECISION };
	for (let run = 1; run <= runs; run++) {
		const searches = subjects.flatMap((subject) => knees.map((limitMs) => ({ subject, limitMs, search: new KneeSearch(range) })));
		const measure = async (subject: Subject, rate: number): ReturnType<Subject['atRate']> => {
			showProgress(`${title} ${subject.name} ${rate}/s, run ${run}`);
			const result = await subject.atRate(KEY_MODES[mode], rate);
			// One run is evidence for the searches of all latency limits.
			for (const { limitMs, search } of searches.filter((each) => each.subject === subject)) {
				search.record(rate, isSustained(result.timeline, limitMs));
			}
			return result;
		};
		for (const rate of ladder(rates.first, rates.most)) {
			for (const subject of subjects.filter((each) => rate <= (saturated.get(each) ?? rate))) {
				const { timeline, ...measured } = await measure(subject, rate);
				report.samples.push({ step: `${title}: ${rate}/s`, system: subject.name, run, ...measured });
				if (run === 1 && !isSustained(timeline, SATURATION_LIMIT_MS)) {
					saturated.set(subject, rate);
				}
			}
		}
		while (searches.some(({ search }) => search.next() !== null)) {
			for (const subject of subjects) {
				const [rate] = searches.filter((each) => each.subject === subject).flatMap(({ search }) => search.next() ?? []);
				if (rate !== undefined) {
					await measure(subject, rate);
				}
			}
		}
		for (const { subject, limitMs, search } of searches) {
			report.samples.push({ step: `${title}: p99 under ${limitMs} ms`, system: subject.name, run, figures: { knee: search.knee } });
		}
	}
	for (const step of new Set(report.samples.slice(known).map(({ step }) => step))) {
		report.print(step);
	}
}
