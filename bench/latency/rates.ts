/** Fixed rates: the latency at constant request rates in several scenarios, the knees, and the time to the first write after a leader's kill. */
import type { Command } from '../../test/support/loads/driver.ts';
import { KEY_MODES, PREFIX } from '../harness/loads.ts';
import type { Report } from '../harness/report.ts';
import { KneeSearch, ladder } from './knee.ts';
import type { RateOptions } from './options.ts';
import { isSustained } from './results.ts';
import { SCENARIOS, type Scenario } from './scenarios.ts';
import { type Position, Subject } from './subject.ts';

type Options = RateOptions & { readonly systems: readonly string[] };

/** One scenario in one mode. */
interface Group {
	readonly title: string;
	readonly command: Command;
	readonly at: Position;
	readonly subjects: readonly Subject[];
	readonly showProgress: (what: string) => void;
}

/** A system that misses this latency limit at some rate is saturated, and is not run at higher rates. */
const SATURATION_LIMIT_MS = 1_000;
/** A short run needs enough requests for a p99. */
const KNEE_RATE_MIN = 50;
const KNEE_PRECISION = 1.1;
/** Shorter runs are smoke tests, and skip the warm-up. */
const SECONDS_MEASURED_MIN = 2;
/** The rate gives a resolution of milliseconds without affecting the result. All requests can wait for the new leader at once. */
const FAIL_OVER_LOAD = { rate: 500, seconds: 5, outstanding: 5_000 } as const;

export async function measureRates(report: Report, options: Options): Promise<void> {
	const sizes: readonly number[] = options.members;
	const scenarios = SCENARIOS.filter(({ name, members }) => options.scenarios?.includes(name) ?? sizes.includes(members));
	const failOvers = SCENARIOS.filter(({ name }) => (options.failOver ?? (sizes.includes(3) ? ['3', '3-1ms'] : [])).includes(name));
	let done = 0;
	const showProgress = (what: string): void => report.progress.show(done / (scenarios.length + failOvers.length), what);
	for (const scenario of scenarios) {
		// A degraded link or member shows in writes, so only the first mode runs, which is put by default.
		const modes = scenario.link || scenario.slowLink || scenario.isOneDown ? options.modes.slice(0, 1) : options.modes;
		await withWarmSubjects(scenario, options, async (subjects) => {
			for (const mode of modes) {
				const [command, at] = [commandOf(KEY_MODES[mode], options), scenario.isAtFollower ? 'follower' : 'leader'] as const;
				await measureGroup(report, { title: `${scenario.name} ${mode}`, command, at, subjects, showProgress }, options);
			}
		});
		done++;
	}
	for (const scenario of failOvers) {
		await withWarmSubjects(scenario, options, (systems) =>
			report.alternate({ step: `fail-over ${scenario.name}`, systems, runs: options.kills }, (subject, kill) => {
				showProgress(`${scenario.name} ${subject.name}: kill ${kill} of ${options.kills}`);
				return subject.killLeaderDuring({ ...commandOf('put', options), ...FAIL_OVER_LOAD });
			}),
		);
		done++;
	}
}

function commandOf(mode: Command['mode'], { keys, valueBytes, warmup, seconds, drain, outstanding }: Options): Command {
	return { mode, prefix: PREFIX, keys, valueBytes, warmup, seconds, drain, outstanding };
}

function withWarmSubjects(scenario: Scenario, options: Options, use: (subjects: readonly Subject[]) => Promise<void>): Promise<void> {
	const put = commandOf('put', options);
	// Long enough for V8 to optimize the whole write path, both with many clients and with few.
	const puts = [
		{ ...put, clients: 100, seconds: 8 },
		{ ...put, clients: 2, seconds: 12 },
	];
	return Subject.withAll(scenario, options, async (subjects) => {
		for (const subject of subjects) {
			if (scenario.isOneDown) {
				await (await subject.session.cluster.follower()).kill();
			}
			await subject.warmUp('leader', [commandOf('fill', options), ...(options.seconds >= SECONDS_MEASURED_MIN ? puts : [])]);
		}
		await use(subjects);
	});
}

/** Each run doubles the rate until every system saturates, and then searches for the knees. The systems alternate at each step. */
async function measureGroup(report: Report, { title, command, at, subjects, showProgress }: Group, { rates, knees, runs }: Options): Promise<void> {
	const known = report.samples.length;
	const saturated = new Map<Subject, number>();
	const range = { ...rates, least: Math.min(KNEE_RATE_MIN, rates.first), precision: KNEE_PRECISION };
	for (let run = 1; run <= runs; run++) {
		const searches = subjects.flatMap((subject) => knees.map((limitMs) => ({ subject, limitMs, search: new KneeSearch(range) })));
		const measure = async (subject: Subject, rate: number): ReturnType<Subject['atRate']> => {
			showProgress(`${title} ${subject.name} ${rate}/s, run ${run}`);
			const result = await subject.atRate({ ...command, rate }, at);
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
