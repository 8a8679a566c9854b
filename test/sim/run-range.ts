/** Runs a range of seeds on all cores. Each child process gets the next batch of seeds whenever it is idle. */
import { fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { bundleChild } from './child-bundle.ts';
import type { Focus } from './draw-plan.ts';
import { RangeTotals } from './range-totals.ts';
import type { SeedResult } from './run-seed.ts';
import { EXIT } from './verdict.ts';

export interface Range {
	readonly from: number;
	readonly seeds: number;
	/** If true, each seed runs twice and must give byte-identical results. */
	readonly isTwice: boolean;
	/** Overrides for the generated plans. */
	readonly focus?: Focus | null;
}

/** The message that assigns work to a child process. */
export interface SeedBatch {
	readonly seeds: readonly number[];
	readonly isTwice: boolean;
	/** Overrides for the generated plans, or null for none. */
	readonly focus: Focus | null;
}

const BATCH_SEEDS = 10;
/** V8 flags. All objects of a seed become garbage when it ends, and every core already runs a process. */
export const GC_FLAGS = ['--min-semi-space-size=64', '--max-semi-space-size=64', '--retain-maps-for-n-gc=1000', '--single-threaded-gc'];
const PROGRESS_SEEDS = 500;
const FAILURES_MAX = 20;

/** Returns the failure with the lowest seed, or null if all seeds passed. */
export async function runRange(range: Range, print: (line: string) => void): Promise<SeedResult | null> {
	const began = performance.now();
	const totals = new RangeTotals();
	const failures: SeedResult[] = [];
	let done = 0;
	let next = range.from;
	const end = range.from + range.seeds;
	const take = (): SeedBatch | null => {
		const seeds = Array.from({ length: Math.max(0, Math.min(BATCH_SEEDS, end - next)) }, (_, i) => next + i);
		next += seeds.length;
		return seeds.length === 0 || failures.length >= FAILURES_MAX ? null : { seeds, isTwice: range.isTwice, focus: range.focus ?? null };
	};
	const onResult = (result: SeedResult): void => {
		totals.add(result);
		done += 1;
		if (done % PROGRESS_SEEDS === 0) {
			print(`${done} of ${range.seeds} seeds after ${Math.round((performance.now() - began) / 1_000)} s, ${failures.length} failed`);
		}
		if (result.code !== EXIT.pass) {
			failures.push(result);
			print(`seed ${result.seed}: exit ${result.code}: ${result.reason}`);
		}
	};
	const program = await bundleChild(null);
	await Promise.all(Array.from({ length: availableParallelism() }, () => runChild(program, take, onResult)));
	for (const line of totals.lines((performance.now() - began) / 1_000, failures.length)) {
		print(line);
	}
	return failures.sort((a, b) => a.seed - b.seed)[0] ?? null;
}

function runChild(program: string, take: () => SeedBatch | null, onResult: (result: SeedResult) => void): Promise<void> {
	return new Promise((resolve, reject) => {
		const first = take();
		if (first === null) {
			resolve();
			return;
		}
		const child = fork(program, { execArgv: ['--enable-source-maps', ...GC_FLAGS] });
		let left = first.seeds.length;
		child.on('message', (result: SeedResult) => {
			onResult(result);
			left--;
			if (left === 0) {
				const more = take();
				if (more === null) {
					child.disconnect();
				} else {
					left = more.seeds.length;
					child.send(more);
				}
			}
		});
		child.on('exit', (code, signal) =>
			left === 0 ? resolve() : reject(new Error(`child process exited with ${code ?? signal}, ${left} seeds not run`)),
		);
		child.send(first);
	});
}
