import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { SMALL_HEAP } from '../../../src/runtime/garbage.ts';

/** Allocates 300 buffers of 1 MiB in a child process, which keeps the newest `kept`. Returns the highest growth of its buffers, in MiB. */
function peakOf(kept: number): number {
	const script = `
		import { collectIfDue } from '${new URL('../../../src/runtime/garbage.ts', import.meta.url)}';
		gc();
		const [live, before] = [[], process.memoryUsage().arrayBuffers];
		let peak = 0;
		for (let n = 0; n < 300; n++) {
			live[n % ${kept}] = new Uint8Array(2 ** 20);
			peak = Math.max(peak, process.memoryUsage().arrayBuffers - before);
			collectIfDue();
		}
		console.log(String(peak / 2 ** 20));`;
	return Number(execFileSync(process.execPath, [...SMALL_HEAP, '--input-type=module', '--eval', script]));
}

for (const kept of [1, 40]) {
	test(`garbage: beside ${kept} MiB of live buffers, discarded ones take less than 20 MiB`, () => {
		const peak = peakOf(kept);
		assert.ok(peak >= kept && peak < kept + 20, `${peak} MiB`);
	});
}
