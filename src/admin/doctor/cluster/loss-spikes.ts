/** The dashboard judges a link by its last few RTTs. On a lossy link, retransmissions raise those now and then, which is not a second fault. */
import { leaderOf } from '../../../clients/status/stream-state.ts';
import type { Alert, ClusterState } from '../../../protocol/interfaces/dashboard-state.ts';

/** An RTT is a spike if it exceeds this multiple of the last minute's median. */
const TIMES_MEDIAN = 2;

export function isLossSpike({ name, member }: Alert, state: ClusterState): boolean {
	if (name !== 'slowNetwork' || !state.alerts.some((alert) => alert.name === 'packetLoss')) {
		return false;
	}
	const link = leaderOf(state)?.state?.links.find(({ id }) => id === member);
	const slow = state.causes.find((each) => each.member === member && each.cause === 'network');
	return link?.tcp?.isLossy === true && slow !== undefined && slow.milliseconds > TIMES_MEDIAN * link.p50;
}
