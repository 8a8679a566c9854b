/** Synthetic results of a benchmark, for tests of the code that reads them. */
import type { Measurement } from '../../../bench/harness/results.ts';

export const MACHINE = {
	cpu: 'a processor',
	cores: 2,
	memoryGiB: 4,
	kernel: '6',
	node: 'v24',
	commit: 'abc',
	isDirty: false,
	loadBefore: 0,
	date: '2026-01-01',
	filesystem: 'ext4',
};

/** Returns one sample per value, with runs numbered from 1. */
export function runsOf(step: string, system: string, figure: string, values: readonly number[], more = {}): Measurement[] {
	return values.map((value, at) => ({ step, system, run: at + 1, figures: { [figure]: value }, ...more }));
}
