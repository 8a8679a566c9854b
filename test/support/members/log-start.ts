/** Makes a stopped follower need a snapshot, by waiting until the leader has compacted the log entries that the follower lacks. */

import { fetchMetrics, figure } from '../clients/metrics-text.ts';
import { eventually } from '../eventually.ts';
import type { Member } from './member.ts';

/** Returns the index of the leader's last entry. */
export async function lastEntryOf(leader: Member): Promise<number> {
	return figure(await fetchMetrics(leader.clientUrl), 'quorate_raft_last_index');
}

/** Calls `write` repeatedly until `entry` is compacted. Any write will do: the log is compacted only while it is being written to. */
export async function untilLogCompacted(leader: Member, entry: number, write: () => Promise<unknown>): Promise<void> {
	await eventually(
		async () => {
			await write();
			return figure(await fetchMetrics(leader.clientUrl), 'quorate_raft_first_index') > entry;
		},
		// Poll slowly, because rendering the metrics costs the leader more than the write.
		{ what: `${leader.name} to compact entry ${entry} out of its log`, everyMs: 300 },
	);
}
