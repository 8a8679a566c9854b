/**
 * The election timeout and heartbeat interval in effect, in ticks. Both are fixed unless automatic tuning is on. With tuning, the leader chooses the
 * timeout (tuner.ts) and replicates it through the log. Each member derives the heartbeat interval from that timeout.
 */
import { assert } from '../../base/assert.ts';
import { HEARTBEATS_PER_ELECTION } from '../../base/election-factors.ts';
import type { Random } from '../../base/random.ts';

export interface Timing {
	/** Election timeout, at least 2. The actual timeout is randomized within [electionTicks, 2 x electionTicks). */
	readonly electionTicks: number;
	readonly heartbeatTicks: number;
}

/** The range within which the leader may tune the election timeout. A member without bounds does not use automatic tuning. */
export interface TuningBounds {
	readonly electionTicksMin: number;
	readonly electionTicksMax: number;
}

/** With 10 ms ticks, this allows at most 50 heartbeats per second. The shortest election timeout still spans 7 heartbeats. */
const HEARTBEAT_TICKS_MIN = 2;

/** Heartbeats are never less frequent than configured, because a member without automatic tuning expects them at that rate. */
export function tunedTiming(electionTicks: number, configured: Timing): Timing {
	assert(electionTicks > HEARTBEAT_TICKS_MIN, () => `election timeout of ${electionTicks} ticks is too short`);
	const heartbeatTicks = Math.max(HEARTBEAT_TICKS_MIN, Math.floor(electionTicks / HEARTBEATS_PER_ELECTION));
	return { electionTicks, heartbeatTicks: Math.min(heartbeatTicks, configured.heartbeatTicks) };
}

/** Returns how long to wait for a leader or for votes before campaigning. With tuning, failed campaigns double the timeout (probes.ts). */
export function randomizedTimeout({ timing, random }: { readonly timing: Timing; readonly random: Random }): number {
	return timing.electionTicks + random.below(timing.electionTicks);
}

/** Clamps a timeout to the bounds. A value from the log may have been chosen under different bounds. */
export function withinBounds(electionTicks: number, { electionTicksMin, electionTicksMax }: TuningBounds): number {
	return Math.max(electionTicksMin, Math.min(electionTicksMax, Math.ceil(electionTicks)));
}
