/** Factors for deriving a safe election timeout from the measured RTT, fsync latency and gaps between messages. */

export const RTTS_PER_ELECTION = 4;
export const FSYNCS_PER_ELECTION = 2;
export const GAPS_PER_ELECTION = 2;
/** Safety factor applied to the timeout that is computed from the measurements. */
export const ELECTION_MARGIN = 1.25;
/** The election timeout spans this many heartbeats, so that a few lost heartbeats do not cause an election. */
export const HEARTBEATS_PER_ELECTION = 10;
