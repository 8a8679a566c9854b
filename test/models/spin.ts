/** Runs one search with spin. It stores every state in full, so a search that ends without an error has been exhaustive. */
import assert from 'node:assert/strict';
import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory } from '../support/cleanup.ts';
import { run } from '../support/processes/run.ts';
import type { Search } from './cases.ts';

export interface Outcome {
	/** The name of the first property that was violated, or null if the search was complete. */
	readonly violated: string | null;
	readonly states: number;
	readonly megabytes: number;
	readonly seconds: number;
}

const MEGABYTES_MAX = 8_000;
const WITHIN_MS = 20 * 60_000;
/** Partial order reduction gains nothing, because every step uses shared variables. */
const VERIFIER_FLAGS = ['-w', '-DSAFETY', '-DNOREDUCE', '-DNOFAIR', `-DMEMLIM=${MEGABYTES_MAX}`];
const SIZES = {
	small: { compiler: ['-O1'], verifier: ['-w22'] },
	large: { compiler: ['-O2'], verifier: ['-w26'] },
};

/** `switches` are further definitions. Throws if the search was cut off. */
export async function search({ model, bounds }: Search, size: keyof typeof SIZES, switches: readonly string[] = []): Promise<Outcome> {
	const cwd = makeTempDirectory('model');
	for (const file of readdirSync(import.meta.dirname).filter((name) => name.endsWith('.pml'))) {
		copyFileSync(join(import.meta.dirname, file), join(cwd, file));
	}
	const step = async (command: string, args: readonly string[]): Promise<string> => {
		const { code, stdout, stderr } = await run(command, args, { cwd, withinMs: WITHIN_MS });
		assert.equal(code, 0, stdout + stderr);
		return stdout;
	};
	await step('spin', [...[...bounds.split(' '), ...switches].map((each) => `-D${each}`), '-a', `${model}.pml`]);
	await step('gcc', [...VERIFIER_FLAGS, ...SIZES[size].compiler, '-o', 'pan', 'pan.c']);
	return outcomeOf(await step(join(cwd, 'pan'), ['-n', '-m100000', ...SIZES[size].verifier]));
}

function outcomeOf(report: string): Outcome {
	const numberAt = (pattern: RegExp): number => Number(pattern.exec(report)?.[1] ?? assert.fail(report));
	const violated = /assertion violated\s+(\w+)/.exec(report)?.[1] ?? null;
	if (violated === null) {
		assert.match(report, /Full statespace search.*errors: 0\n/s);
		assert.doesNotMatch(report, /not completed|too small|out of memory|reached -DMEMLIM/);
	}
	return {
		violated,
		states: numberAt(/([\d.e+]+) states, stored/),
		megabytes: numberAt(/([\d.]+)\s+total actual memory usage/),
		seconds: numberAt(/elapsed time ([\d.e+]+) seconds/),
	};
}
