/**
 * Converts timeouts to ticks. A tick is normally one heartbeat interval. With --tuning=auto, the heartbeat interval changes at runtime, so Raft uses
 * a short tick of fixed length instead. Leases and all other components still use one heartbeat interval per tick.
 */
import { ticksOf } from '../base/duration.ts';
import type { Config } from './config.ts';

export function electionTicks({ electionTimeout, heartbeatInterval }: Pick<Config, 'electionTimeout' | 'heartbeatInterval'>): number {
	return Math.max(2, ticksOf(heartbeatInterval)(electionTimeout));
}

/** The request timeout is this plus two election timeouts. */
const REQUEST_MILLISECONDS = 5_000;

export function requestMillisecondsOf({ electionTimeout }: Pick<Config, 'electionTimeout'>): number {
	return REQUEST_MILLISECONDS + 2 * electionTimeout;
}

export const TUNING_TICK_MILLISECONDS = 10;
/** With a shorter election timeout, a single garbage collection pause on a busy machine would trigger an election. */
export const TUNED_ELECTION_MILLISECONDS_MIN = 150;

/** The timing parameters passed to Raft. */
export interface RaftTicks {
	readonly tickMilliseconds: number;
	readonly electionTicks: number;
	readonly heartbeatTicks: number;
	readonly tuning: { readonly electionTicksMin: number; readonly electionTicksMax: number } | null;
}

export function raftTicks(config: Pick<Config, 'electionTimeout' | 'heartbeatInterval' | 'tuning'>): RaftTicks {
	if (config.tuning !== 'auto') {
		return { tickMilliseconds: config.heartbeatInterval, electionTicks: electionTicks(config), heartbeatTicks: 1, tuning: null };
	}
	const ticks = ticksOf(TUNING_TICK_MILLISECONDS);
	const electionTicksMin = ticks(TUNED_ELECTION_MILLISECONDS_MIN);
	return {
		tickMilliseconds: TUNING_TICK_MILLISECONDS,
		electionTicks: ticks(config.electionTimeout),
		heartbeatTicks: ticks(config.heartbeatInterval),
		tuning: { electionTicksMin, electionTicksMax: Math.max(electionTicksMin, ticks(config.electionTimeout)) },
	};
}
