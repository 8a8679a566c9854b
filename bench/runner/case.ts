/** What a case consists of, and the options that select the cases of a set and say how they run. */
import { integer, keysOf, list, number, QUORATE_FLAGS, SEED, SET_UP, text, toggle, type Values } from '../harness/options.ts';
import type { Measured } from '../harness/results.ts';
import type { Session, SessionOptions } from '../harness/session.ts';
import { parseSystem, SYSTEM_SYNTAX } from './systems.ts';

/** A load under some conditions. `scale` multiplies its durations and sizes. */
export type Step<Result = Measured> = (session: Session, scale: number) => Promise<Result>;

/** A case has one cluster for each system, on which its steps run in order. */
export interface Case extends Pick<SessionOptions, 'members' | 'hasTls' | 'hasPackets' | 'hasProxies' | 'volume' | 'connections'> {
	readonly systems: readonly string[];
	/** Default: RUNS. */
	readonly runs?: number;
	/** Throws if this machine cannot run the case. */
	readonly checkMachine?: () => void;
	/** For quorate only. etcd keeps its defaults. */
	readonly flags?: readonly string[];
	/** If true, the case mostly waits, so its systems are measured at the same time. */
	readonly isConcurrent?: boolean;
	/** If true, a step depends on the one before it, so a run consists of all steps. Otherwise a step has all its runs before the next step. */
	readonly isSequence?: boolean;
	/** If true, each run gets a new cluster. */
	readonly isFresh?: boolean;
	/** Runs once on each new cluster. */
	readonly prepare?: Step<unknown>;
	readonly steps: Readonly<Record<string, Step>>;
}

/** A case with the systems, runs and steps that the options have selected. */
export interface SelectedCase extends Case {
	readonly name: string;
	readonly runs: number;
}

export const RUNS = 3;
export const RUN_OPTIONS = {
	steps: list(null, String, 'the steps to run (all)'),
	systems: list(null, parseSystem, `${SYSTEM_SYNTAX} (those of the case)`),
	runs: integer(null, 1, 'alternating runs (those of the case)'),
	baseline: text('DIR', null, 'the built checkout for old and mixed (the last release, built from the git history)'),
	flags: QUORATE_FLAGS,
	scale: number(1, 0.01, 'multiplies durations and backlogs; use less than 1 only for a smoke test'),
	verbose: toggle('print all figures of each step'),
	seed: SEED,
	...SET_UP,
};
export type RunOptions = Values<typeof RUN_OPTIONS>;

/** Omits the cases that have none of the selected steps. Throws if a step is unknown, or if this machine cannot run a case. */
export function selectCases(set: Readonly<Record<string, Case>>, names: readonly string[], options: RunOptions): readonly SelectedCase[] {
	const named = Object.entries(set).filter(([name]) => names.includes(name));
	const titles = [...new Set(named.flatMap(([, { steps }]) => keysOf(steps)))];
	const unknown = options.steps?.find((title) => !titles.includes(title));
	if (unknown !== undefined) {
		throw new Error(`--steps must be one of ${titles.join(', ')}, got ${unknown}`);
	}
	const selected = named.flatMap(([name, each]): SelectedCase[] => {
		const steps = Object.entries(each.steps).filter(([title]) => options.steps?.includes(title) ?? true);
		const chosen = { systems: options.systems ?? each.systems, runs: options.runs ?? each.runs ?? RUNS, steps: Object.fromEntries(steps) };
		return steps.length === 0 ? [] : [{ ...each, ...chosen, name }];
	});
	selected.forEach(checkMachine);
	return selected;
}

function checkMachine(each: SelectedCase): void {
	if ((each.hasPackets || each.volume) && process.getuid?.() !== 0) {
		throw new Error(`the case ${each.name} must run as root on Linux, because it creates network namespaces, loop devices or cgroups`);
	}
	each.checkMachine?.();
}
