/** All timeouts and intervals of the peer network, in one record so that tests can shorten them. None of them is a Raft timeout. */

export interface PeerTiming {
	/** The interval between connection checks. Each check also sends a probe, after the write in progress if there is one. */
	readonly checkMilliseconds: number;
	/** A connection is dropped if a write or a probe has waited for this many checks, without any response from the member. */
	readonly silentChecksMax: number;
	/** The initial and maximum reconnect backoff. The delay doubles after each failure, with jitter, and is reset by a successful dial. */
	readonly backoff: { readonly firstMs: number; readonly maxMs: number };
	/** After a lost connection, a member is redialed at the initial backoff for this long, before a failed dial reports it as unreachable. */
	readonly graceMilliseconds: number;
	/** The member's request timeout. A forwarded proposal that has been queued for this long is dropped. */
	readonly requestMilliseconds: number;
	/** Timeout for connecting and receiving the upgrade response. */
	readonly dialMilliseconds: number;
	/** Timeout from accepting a connection to the end of the request headers. */
	readonly headersMilliseconds: number;
	/** A snapshot's connection is closed after this long without progress. The receiver's fsync must also fit in this time. */
	readonly snapshotStallMilliseconds: number;
	/** How long the sender of a snapshot tries to reach the member again after a broken connection. */
	readonly snapshotResumeMilliseconds: number;
	/** How long a removed member waits before it exits, so that pending responses can still be sent. */
	readonly exitDelayMilliseconds: number;
	/** How long to wait for the local store to apply this member's removal if a peer reports it first. Lets the requesting client get a response. */
	readonly lastCommitMilliseconds: number;
	/** How long a closing connection may take to send its remaining frames. */
	readonly closeMilliseconds: number;
}

/** One check per ten heartbeats, so that a lost host is detected within seconds at the default interval of 100 ms. */
export function peerTiming(heartbeatMilliseconds: number): PeerTiming {
	return {
		checkMilliseconds: 10 * heartbeatMilliseconds,
		silentChecksMax: 5,
		backoff: { firstMs: 50, maxMs: 1_000 },
		graceMilliseconds: 200,
		requestMilliseconds: 7_000,
		dialMilliseconds: 5_000,
		headersMilliseconds: 10_000,
		snapshotStallMilliseconds: 60_000,
		snapshotResumeMilliseconds: 60_000,
		exitDelayMilliseconds: 1_000,
		lastCommitMilliseconds: 10_000,
		closeMilliseconds: 500,
	};
}
