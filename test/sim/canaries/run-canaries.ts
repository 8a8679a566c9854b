/**
 * Runs seeds against each planted bug until one catches it. A bug that is not caught within its seed budget means that a checker has stopped working.
 */
import { fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { trackChild } from '../../support/cleanup.ts';
import { bundleChild } from '../child-bundle.ts';
import type { Focus } from '../draw-plan.ts';
import { GC_FLAGS } from '../run-range.ts';
import type { SeedResult } from '../run-seed.ts';
import { EXIT } from '../verdict.ts';
import type { Bug } from './bug.ts';
import { FOCUS } from './focus.ts';
import { PLANTED, PORT_BUGS } from './planted.ts';

export const CANARIES: readonly Bug[] = [...PORT_BUGS, ...PLANTED];

/** Returns the result of the first seed that catches the bug, or null if none does. */
export async function catchCanary({ name }: Bug, seeds: readonly number[], focus: Focus | null = null): Promise<SeedResult | null> {
	const program = await bundleChild(PLANTED.find((planted) => planted.name === name) ?? null);
	return new Promise((resolve, reject) => {
		const child = fork(program, { execArgv: ['--enable-source-maps', ...GC_FLAGS], env: { ...process.env, SIM_CANARY: name } });
		trackChild(child);
		let left = seeds.length;
		let caught: SeedResult | null = null;
		child.on('message', (result: SeedResult) => {
			left--;
			if (result.code !== EXIT.pass) {
				caught ??= result;
				child.kill('SIGKILL');
			} else if (left === 0) {
				child.disconnect();
			}
		});
		child.on('error', reject);
		child.on('exit', (code, signal) => {
			if (caught !== null || left === 0) {
				resolve(caught);
			} else {
				reject(new Error(`canary ${name}: child process exited with ${code ?? signal}, ${left} seeds not run`));
			}
		});
		child.send({ seeds, isTwice: false, focus });
	});
}

/** Runs the canary called `name`, or all canaries if it is null. Returns true if all were caught. */
export async function runCanaries(
	{ name, isFocused }: { readonly name: string | null; readonly isFocused: boolean },
	print: (line: string) => void,
): Promise<boolean> {
	const chosen = CANARIES.filter((canary) => name === null || canary.name === name);
	const waiting = [...chosen];
	let caughtCount = 0;
	const worker = async (): Promise<void> => {
		for (let planted = waiting.shift(); planted !== undefined; planted = waiting.shift()) {
			const { seedsMax } = planted;
			const caught = await catchCanary(
				planted,
				Array.from({ length: seedsMax }, (_, i) => i + 1),
				isFocused && planted.focus !== null ? FOCUS[planted.focus] : null,
			);
			if (caught !== null) {
				caughtCount++;
			}
			print(
				caught === null
					? `canary ${planted.name}: NOT CAUGHT within ${seedsMax} seeds`
					: `canary ${planted.name}: caught by seed ${caught.seed} (of at most ${seedsMax}), exit ${caught.code}: ${caught.reason}`,
			);
		}
	};
	await Promise.all(Array.from({ length: availableParallelism() }, worker));
	print(`${caughtCount} of ${chosen.length} canaries caught`);
	return chosen.length > 0 && caughtCount === chosen.length;
}
