/** The simulator's child process. It runs the seeds that its parent sends, and reports the result of each. */
import { createPortCanary } from './canaries/ports.ts';
import { drawPlan } from './draw-plan.ts';
import type { SeedBatch } from './run-range.ts';
import { runSeed, runTwice } from './run-seed.ts';

process.on('message', ({ seeds, isTwice, focus }: SeedBatch) => {
	for (const seed of seeds) {
		process.send?.(isTwice ? runTwice(seed, focus) : runSeed(seed, { canary: createPortCanary(), plan: drawPlan(seed, focus) }));
	}
});
