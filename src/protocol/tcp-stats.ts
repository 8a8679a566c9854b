/** The kernel's statistics of the Raft streams to one peer. If a proxy is in between, they cover only the path to that proxy. */

export interface TcpStats {
	/** Data segments since startup. `spurious` counts the retransmitted segments that the peer already had. */
	readonly sent: number;
	readonly retransmitted: number;
	readonly spurious: number;
	/** The smoothed RTT of the heartbeat connection, or null if it is down. */
	readonly rttMs: number | null;
	/** The share of the segments that were lost in the last minute. */
	readonly lossShare: number;
	/** True if the loss is both high and persistent. */
	readonly isLossy: boolean;
	/** True if the member or the operator has lowered the minimum retransmission timeout. */
	readonly hasLowRto: boolean;
}
