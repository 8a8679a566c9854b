/**
 * Failure detector for the archiver (the member that uploads the Raft log to the backup target), based on its heartbeat file. Heartbeats alone are
 * not enough, because a partitioned archiver still writes them. The detector also checks that the entries applied on this member get archived.
 */
import { CLOCK_TOLERANCE_MILLISECONDS, type Clocks } from '../clock.ts';
import type { ArchiverRecord } from './archiver-record.ts';

/** A member that has just started cannot distinguish downtime from a clock that is ahead. It accepts this much as downtime. */
const DOWNTIME_MILLISECONDS_MAX = 10 * 60_000;

export class ArchiverMonitor {
	readonly #clocks: Clocks;
	/** The monotonic time of the last read. */
	#readAt: number;
	/** The current heartbeat was written between these monotonic times. If `isWitnessed` is false, it may be older than `lo`, this member's start. */
	#written: { readonly lo: number; readonly hi: number; readonly isWitnessed: boolean };
	/** Null if the file does not exist, undefined before the first read. */
	#lastRecord: ArchiverRecord | null | undefined;
	/** Consecutive checks without a new heartbeat. */
	#silent = 0;
	/** Consecutive checks in which the archive did not advance, although this member had applied newer entries. */
	#stalled = 0;
	#awaited = 0;

	constructor(clocks: Clocks) {
		this.#clocks = clocks;
		this.#readAt = clocks.monotonic();
		this.#written = { lo: this.#readAt, hi: this.#readAt, isWitnessed: false };
	}

	/** Returns true if the archiver wrote a new heartbeat since the last call. `applied` is this member's applied index. */
	observe(record: ArchiverRecord | null, applied: number): boolean {
		const previous = this.#lastRecord;
		this.#lastRecord = record;
		const isNewHeartbeat = previous !== undefined && record !== null && (record.beat !== previous?.beat || record.boot !== previous.boot);
		const time = this.#clocks.monotonic();
		if (isNewHeartbeat || previous === undefined) {
			this.#written = { lo: this.#readAt, hi: time, isWitnessed: isNewHeartbeat };
		}
		this.#readAt = time;
		this.#silent = isNewHeartbeat || previous === undefined ? 0 : this.#silent + 1;
		const hasProgressed = record === null || record.last >= this.#awaited || record.last !== previous?.last;
		this.#stalled = hasProgressed ? 0 : this.#stalled + 1;
		this.#awaited = hasProgressed ? applied : this.#awaited;
		return isNewHeartbeat;
	}

	/** True if this member's wall clock continues the timestamps of the archiver that wrote the last observed heartbeat. */
	isSameClock({ time, covered }: ArchiverRecord): boolean {
		const { lo, hi, isWitnessed } = this.#written;
		const ahead = (monotonic: number): number => this.#clocks.now() - (this.#clocks.monotonic() - monotonic) - (time ?? covered);
		const aheadMax = isWitnessed && time !== undefined ? CLOCK_TOLERANCE_MILLISECONDS : DOWNTIME_MILLISECONDS_MAX;
		return ahead(lo) <= aheadMax && ahead(hi) >= -CLOCK_TOLERANCE_MILLISECONDS;
	}

	/** Number of consecutive checks that the archiver has failed. */
	get missed(): number {
		return Math.max(this.#silent, this.#stalled);
	}
}
