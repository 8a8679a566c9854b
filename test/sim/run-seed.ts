/** Runs one seed, from generating its plan to the verdict. */
import { FatalError } from '../../src/base/exit-codes.ts';
import type { Canary } from './canaries/canary.ts';
import { Checkers } from './checkers.ts';
import { drawPlan, type Focus } from './draw-plan.ts';
import type { Plan } from './plan.ts';
import { EXIT, type ExitCode, Violation } from './verdict.ts';
import { World } from './world.ts';

export interface SeedResult {
	readonly seed: number;
	readonly code: ExitCode;
	/** Empty if the run passed. */
	readonly reason: string;
	readonly stack: string;
	/** Hash of all frames between threads and all operation outcomes, used to check determinism. */
	readonly digest: string;
	/** Counters of injected faults, changes and checks, by group. */
	readonly counts: Counts;
	/** CPU time. */
	readonly milliseconds: number;
}

export type Counts = Readonly<Record<string, Readonly<Record<string, number>>>>;

export interface SeedOptions {
	readonly canary?: Canary | null;
	readonly trace?: ((line: string) => void) | null;
	readonly plan?: Plan;
}

export function runSeed(seed: number, options: SeedOptions = {}): SeedResult {
	const began = process.cpuUsage();
	const plan = options.plan ?? drawPlan(seed);
	const checkers = new Checkers();
	const world = new World({
		plan,
		observers: checkers.observers,
		facts: checkers.facts,
		canary: options.canary ?? null,
		trace: options.trace ?? null,
	});
	checkers.attach(world);
	let outcome: { readonly code: ExitCode; readonly reason: string; readonly stack: string } = { code: EXIT.pass, reason: '', stack: '' };
	try {
		world.runSafetyPhase();
		const livenessFailure = world.runLivenessPhase();
		if (world.failure !== null) {
			outcome = classify(world.failure.error, world.failure.where);
		} else if (livenessFailure !== null) {
			outcome = { code: EXIT.noLiveness, reason: livenessFailure, stack: '' };
		} else {
			checkers.finish(world);
		}
	} catch (error) {
		outcome = classify(error, 'uncaught, or in the final checks');
	}
	const counts = {
		...world.counts,
		sessions: world.sessions.counts,
		checked: { ...checkers.counts(), operations: world.operations.length },
	} as unknown as Counts;
	const { user, system } = process.cpuUsage(began);
	return { seed, ...outcome, digest: world.digest(), counts, milliseconds: Math.round((user + system) / 1_000) };
}

/** Runs a seed twice, and fails unless both runs give byte-identical results. */
export function runTwice(seed: number, focus: Focus | null = null): SeedResult {
	const plan = drawPlan(seed, focus);
	const first = runSeed(seed, { plan });
	const second = runSeed(seed, { plan });
	if (first.digest === second.digest && first.code === second.code) {
		return first;
	}
	return { ...first, code: EXIT.wrong, reason: `two runs differ: ${first.digest} ${first.reason}; ${second.digest} ${second.reason}` };
}

function classify(error: unknown, where: string): { readonly code: ExitCode; readonly reason: string; readonly stack: string } {
	const stack = error instanceof Error ? (error.stack ?? '') : '';
	if (error instanceof Violation) {
		return { code: EXIT.wrong, reason: `${error.message} (${where})`, stack };
	}
	const message = error instanceof FatalError ? `${error.reason}: ${error.message}` : String(error);
	return { code: EXIT.crashed, reason: `${message} (${where})`, stack };
}
