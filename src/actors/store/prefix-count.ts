/** Counts the keys and bytes under each tenant's prefix. Runs in time slices, because a large prefix would otherwise block the store for seconds. */

import { schedulerOf } from '../../protocol/interfaces/executor.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import type { WatchedPrefixes } from '../../state/usage/watched-prefixes.ts';
import type { JobPorts } from './ports.ts';

const PAGE_RECORDS = 64;

/** Returns a function that starts or resumes the count if any keys are left to count. */
export function prefixCounter(watched: WatchedPrefixes, { environment, executor, slice, mayRun }: JobPorts): () => void {
	const scheduleSlice = schedulerOf(executor, () => {
		if (!mayRun() || environment.mustWait) {
			return;
		}
		slice.begin();
		environment.engine.write((view) => {
			do {
				watched.count(view, PAGE_RECORDS);
			} while (watched.hasWork && !slice.isSpent(PAGE_RECORDS));
			watched.save(view, readStoreState(view).revision);
		});
		resume();
	});
	const resume = (): void => {
		if (watched.hasWork) {
			scheduleSlice();
		}
	};
	return resume;
}
