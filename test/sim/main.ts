/**
 * `npm run sim -- ...`: runs seeds of the simulator and prints the results.
 *
 *   --seed N              runs one seed, printing its plan first and its verdict last
 *   --from S --seeds N    runs a range of seeds on all cores
 *   --replay N            runs one seed and prints a readable trace
 *   --twice               with a range: runs each seed twice, and requires byte-identical results
 *   --focus NAME          with a seed or a range: overrides the plans with a focus of canaries/focus.ts
 *   --canaries            requires every planted bug to be caught within its seed budget
 *   --canary NAME         the same for one planted bug
 *   --focused             with canaries: uses plans that are focused on each bug
 *   --regression NAME     reruns a past failure from its saved plan; --trace prints a trace
 *
 * Exit codes: 0 pass, 10 crash or failed assertion, 11 liveness failure, 12 safety violation. The last line names the seed and the commit.
 */

import { execFileSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { must } from '../../src/base/assert.ts';
import { FOCUS, type FocusName } from './canaries/focus.ts';
import { runCanaries } from './canaries/run-canaries.ts';
import { drawPlan } from './draw-plan.ts';
import type { Plan } from './plan.ts';
import { linesOf } from './range-totals.ts';
import { regression } from './regressions.ts';
import { runRange } from './run-range.ts';
import { runSeed } from './run-seed.ts';
import { EXIT, type ExitCode } from './verdict.ts';

const { values } = parseArgs({
	options: {
		seed: { type: 'string' },
		replay: { type: 'string' },
		from: { type: 'string', default: '1' },
		seeds: { type: 'string' },
		twice: { type: 'boolean', default: false },
		focus: { type: 'string' },
		canaries: { type: 'boolean', default: false },
		canary: { type: 'string' },
		focused: { type: 'boolean', default: false },
		regression: { type: 'string' },
		trace: { type: 'boolean', default: false },
	},
});

function print(line: string): void {
	process.stdout.write(`${line}\n`);
}

function commit(): string {
	try {
		return commitOfTree();
	} catch {
		return 'unknown';
	}
}

function commitOfTree(): string {
	const head = execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim();
	const isChanged = execFileSync('git', ['status', '--porcelain', 'src', 'test/sim'], { encoding: 'utf8' }).trim() !== '';
	return isChanged ? `${head} (modified)` : head;
}

function parseCount(text: string, name: string): number {
	const value = Number(text);
	if (!Number.isSafeInteger(value) || value < 0) {
		throw new Error(`--${name} must be a non-negative integer, got ${text}`);
	}
	return value;
}

function runOne(plan: Plan, isTraced: boolean): ExitCode {
	print(`plan ${JSON.stringify(plan)}`);
	const result = runSeed(plan.seed, { plan, trace: isTraced ? print : null });
	for (const line of linesOf(result.counts)) {
		print(line);
	}
	print(`CPU ${result.milliseconds} ms`);
	print(`digest ${result.digest}`);
	if (result.code !== EXIT.pass) {
		print(result.stack);
		print(result.reason);
	}
	return result.code;
}

async function main(): Promise<ExitCode> {
	const focus = values.focus === undefined ? null : must(FOCUS[values.focus as FocusName], `a focus called ${values.focus}`);
	const one = values.replay ?? values.seed;
	if (one !== undefined) {
		const seed = parseCount(one, 'seed');
		const code = runOne(drawPlan(seed, focus), values.replay !== undefined);
		print(`exit ${code} seed ${seed} commit ${commit()}`);
		return code;
	}
	if (values.regression !== undefined) {
		const { plan, caught } = regression(values.regression);
		print(`caught ${caught}`);
		const code = runOne(plan, values.trace);
		print(`exit ${code} regression ${values.regression} commit ${commit()}`);
		return code;
	}
	if (values.canaries || values.canary !== undefined) {
		const areCaught = await runCanaries({ name: values.canary ?? null, isFocused: values.focused }, print);
		print(`exit ${areCaught ? EXIT.pass : EXIT.wrong} canaries commit ${commit()}`);
		return areCaught ? EXIT.pass : EXIT.wrong;
	}
	const from = parseCount(values.from, 'from');
	const failure = await runRange({ from, seeds: parseCount(values.seeds ?? '100', 'seeds'), isTwice: values.twice, focus }, print);
	print(`exit ${failure?.code ?? EXIT.pass} seed ${failure?.seed ?? from} commit ${commit()}`);
	return failure?.code ?? EXIT.pass;
}

process.exitCode = await main();
