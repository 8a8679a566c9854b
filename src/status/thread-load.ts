/** What the tools need to know about the load of the members' threads. */
import type { ClusterEvent, LoadState, ThreadState } from '../protocol/interfaces/dashboard-state.ts';

/** True if a few more events may name a bottleneck. A member's first report has no load, because a rate needs two samples. */
export function isLoadUndecided({ members }: ClusterEvent): boolean {
	return members.some(({ state }) => state?.load === null || state?.load?.isUndecided === true);
}

export function busiestThread(load: LoadState | null | undefined): ThreadState | null {
	return load?.threads.toSorted((a, b) => b.busy - a.busy)[0] ?? null;
}

/** `actor` is a label of the metrics, such as `api/0`. */
export function roleOf(actor: string): string {
	return actor.split('/')[0] ?? '';
}
