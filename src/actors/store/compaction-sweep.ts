/**
 * Runs the compaction sweep, which deletes compacted history in time slices so that entries can be applied in between. A Compact request with
 * `physical` set gets its response once the sweep reaches its revision. The sweep pauses at the oldest revision that a read has pinned.
 * A slow client can hold its pin for minutes, so physical compactions and defragmentations wait only briefly for a paused sweep.
 *
 * A slow reader must never cause NOSPACE. Once the store has used half of the spare space that it had when the sweep paused, or has none left, the
 * sweep overrides the pins. The other half is for the writes that arrive while it catches up. Readers detect the loss with isStillReadable.
 * A short grace period lets fast readers finish even without spare space. It ends before maintenance would stop waiting for the sweep.
 */

import type { RequestId } from '../../base/brand.ts';
import { STORE_WHOLE_CHECK_BYTES_MAX } from '../../base/limits.ts';
import { schedulerOf } from '../../protocol/interfaces/executor.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { NO_PIN } from '../../protocol/messages.ts';
import { ALARM, listAlarms } from '../../state/alarms/table.ts';
import { compactSlice, isSweepPending } from '../../state/mvcc/compaction.ts';
import { readStoreState, type StoreState, writeStoreState } from '../../state/mvcc/store-state.ts';
import type { SentOutline } from './batch-responses.ts';
import type { DeferredResponse, ExecutedBatch } from './entries.ts';
import type { StoreMeter } from './metrics.ts';
import type { JobPorts } from './ports.ts';
import { SweepPace, type SweepPosition } from './sweep-pace.ts';

export interface CompactionSweepPorts extends JobPorts {
	readonly meter: StoreMeter;
	readonly logger: Logger;
	/** How far the store can grow before it is close to the quota or to a full disk. */
	readonly spareBytes: () => number;
	/** How far the store can grow before writes are refused. */
	readonly remainingBytes: () => number;
	/** Sends the responses to physical compactions whose revision the sweep has reached. */
	readonly release: (responses: readonly DeferredResponse[]) => void;
}

/** The oldest revision that an API worker is still reading, and the age of that pin. */
interface Pin {
	readonly oldest: number;
	ticks: number;
}

/** A pin that its worker does not repeat expires after this long. */
const PIN_MILLISECONDS_MAX = 60_000;
/** How long maintenance waits for pinned revisions. It is well below etcdctl's timeout of 5 s. */
const BLOCKED_MILLISECONDS_MAX = 2_000;
/** The grace period ends early once the remaining space has shrunk to this fraction. */
const GRACE_REMAINING_FRACTION = 7 / 8;
/** A paused sweep measures the spare space at each tick, and after this many bytes of entries. */
const UNMEASURED_BYTES_MAX = 256 * 2 ** 10;
/** A sweep is spread only while the store has this much spare space, and this fraction of what it had at the compaction. */
const SPREAD_SPARE_BYTES_MIN = 256 * 2 ** 20;
const SPREAD_SPARE_FRACTION = 31 / 32;

export class CompactionSweep {
	readonly #pinTicksMax: number;
	readonly #blockedTicksMax: number;
	readonly #ports: CompactionSweepPorts;
	readonly #pins = new Map<number, Pin>();
	/** The pins for the outlines that are on their way to the API workers. */
	readonly #outlines = new Map<RequestId, Pin>();
	#pending = false;
	/** True if the sweep in progress includes a physical compaction. */
	#isAwaited = false;
	readonly #pace: SweepPace;
	#position: SweepPosition = { sweepMain: 0, compactRevision: -1 };
	/** The number of records written, as of the last batch. */
	#written = 0;
	/** True while a pin prevents further progress. */
	#isBlocked = false;
	/** The revision at which the sweep was last blocked, and the total time for which the latest compaction has been blocked. */
	#blockedAt = 0;
	#blockedTicks = 0;
	#compactRevision = -1;
	/** The space at which the pins are overridden. Null until the sweep in progress pauses. */
	#thresholds: { readonly spareBytes: number; readonly remainingBytes: number } | null = null;
	#spareBytesMin = 0;
	/** As of the last tick of the sweep in progress. */
	#hasSpareSpace = true;
	#unmeasuredBytes = 0;
	/** The sweep continues up to this revision in spite of the workers' pins. */
	#overriddenUpTo = 0;
	readonly #scheduleSlice: () => void;
	#deferred: readonly DeferredResponse[] = [];

	constructor(ticksFor: (milliseconds: number) => number, ports: CompactionSweepPorts) {
		this.#pinTicksMax = ticksFor(PIN_MILLISECONDS_MAX);
		this.#blockedTicksMax = ticksFor(BLOCKED_MILLISECONDS_MAX);
		this.#ports = ports;
		this.#pace = new SweepPace(ticksFor);
		this.#scheduleSlice = schedulerOf(ports.executor, () => this.#run());
	}

	/** True if the sweep has deleted all that the pins allow, and has waited long enough for them. */
	get isHeldBack(): boolean {
		return this.#isBlocked && this.#blockedTicks > this.#blockedTicksMax;
	}

	/** Called after each batch. */
	executed({ state, deferred, awaitsSweep }: ExecutedBatch, outlines: readonly SentOutline[]): void {
		for (const { requestId, compactRevision } of outlines) {
			this.#outlines.set(requestId, { oldest: Math.max(1, compactRevision), ticks: 0 });
		}
		if (this.#deferred.length === 0 && state.compactRevision !== this.#compactRevision) {
			this.#blockedTicks = 0;
		}
		const { written } = this.#ports.meter.space;
		this.#pace.wrote(written - this.#written, this.#pending);
		this.#position = state;
		if (state.compactRevision !== this.#compactRevision) {
			this.#pace.begin(state);
			this.#spareBytesMin = Math.max(SPREAD_SPARE_BYTES_MIN, SPREAD_SPARE_FRACTION * this.#ports.spareBytes());
		}
		this.#compactRevision = state.compactRevision;
		this.#written = written;
		this.#pending = isSweepPending(state);
		if (awaitsSweep) {
			this.#isAwaited = this.#pending;
			this.#deferred = [...this.#deferred, ...deferred];
			this.hurry();
		}
	}

	/** Called when a request is waiting for the sweep. */
	hurry(): void {
		if (this.#pending) {
			this.#pace.hurry();
		}
	}

	/** Called after each batch, with the size of its entries. */
	grew(bytes: number): void {
		this.#unmeasuredBytes += bytes;
		if (this.#unmeasuredBytes >= UNMEASURED_BYTES_MAX) {
			this.#maybeOverridePins();
		}
	}

	/** Called when the store was opened or replaced. Deferred responses of the previous store are dropped. */
	reopen(state: StoreState): void {
		this.#pending = isSweepPending(state);
		this.#position = state;
		this.hurry();
		this.#isBlocked = false;
		this.#isAwaited = false;
		this.#deferred = [];
		this.#compactRevision = state.compactRevision;
		this.#thresholds = null;
		this.#overriddenUpTo = 0;
	}

	/** Sets the oldest revision that a worker is reading. NO_PIN removes its pin. */
	pin(workerId: number, oldest: number): void {
		if (oldest === NO_PIN) {
			this.#pins.delete(workerId);
		} else {
			this.#pins.set(workerId, { oldest, ticks: 0 });
		}
	}

	outlineReceived(requestId: RequestId): void {
		this.#outlines.delete(requestId);
	}

	tick(): void {
		this.#pace.tick();
		const spareBytes = this.#pending && this.#ports.mayRun() ? this.#ports.spareBytes() : Number.POSITIVE_INFINITY;
		this.#hasSpareSpace = spareBytes > 0;
		if (spareBytes < this.#spareBytesMin) {
			this.hurry();
		}
		this.#expire(this.#pins);
		this.#expire(this.#outlines);
		this.#maybeOverridePins();
		this.#blockedTicks += this.#isBlocked ? 1 : 0;
		if (this.isHeldBack && this.#ports.mayRun()) {
			this.#releaseUpTo(Number.POSITIVE_INFINITY);
		}
	}

	#expire<Key>(pins: Map<Key, Pin>): void {
		for (const [key, pin] of pins) {
			pin.ticks++;
			if (pin.ticks > this.#pinTicksMax) {
				pins.delete(key);
			}
		}
	}

	#maybeOverridePins(): void {
		this.#unmeasuredBytes = 0;
		if (!this.#isBlocked || this.#oldestWorkerPin() >= this.#compactRevision || !this.#ports.mayRun()) {
			return;
		}
		const spareBytes = this.#ports.spareBytes();
		const remainingBytes = this.#ports.remainingBytes();
		this.#thresholds ??= { spareBytes: Math.max(0, spareBytes / 2), remainingBytes: Math.max(0, GRACE_REMAINING_FRACTION * remainingBytes) };
		const hasGrace = this.#blockedTicks < this.#blockedTicksMax && remainingBytes > this.#thresholds.remainingBytes;
		if (spareBytes <= this.#thresholds.spareBytes && (!hasGrace || this.#hasNoSpaceAlarm())) {
			const fields = { 'pinned-revision': oldestOf(this.#pins), 'compact-revision': this.#compactRevision };
			this.#ports.logger.log('warn', 'space is running out; deleting compacted history that slow clients are still reading', fields);
			this.#overriddenUpTo = this.#compactRevision;
			this.#isBlocked = false;
		}
	}

	/** The store stops growing during the alarm, so a grace period would run to its end, and all writers would wait for it. */
	#hasNoSpaceAlarm(): boolean {
		return this.#ports.environment.engine.read(listAlarms).some(({ kind }) => kind === ALARM.noSpace);
	}

	#oldestWorkerPin(): number {
		return Math.max(oldestOf(this.#pins), this.#overriddenUpTo);
	}

	/** The pin of an outline is never overridden, because its duration does not depend on a client. */
	#oldestPin(): number {
		return Math.min(this.#oldestWorkerPin(), oldestOf(this.#outlines));
	}

	schedule(): void {
		this.#isBlocked &&= this.#oldestPin() <= this.#blockedAt;
		if (this.#pending && !this.#isBlocked && this.#mayContinue) {
			this.#scheduleSlice();
		}
	}

	/**
	 * While the disk is behind, the sweep does only what it must to keep up with the clients. That protects the latency of their writes, which is
	 * pointless if those are about to be refused, or if the only client is waiting for the sweep.
	 */
	get #mayContinue(): boolean {
		const { sweepMustWait, isWriteBackBehind } = this.#ports.environment;
		const isUrgent = !this.#hasSpareSpace || (this.#isAwaited && this.#pace.isIdle);
		return !sweepMustWait && (isWriteBackBehind && !isUrgent ? this.#pace.owed > 0 : this.#pace.isDue(this.#position));
	}

	#run(): void {
		const { environment, slice, meter, mayRun } = this.#ports;
		if (!this.#pending || !mayRun() || environment.mustWait || !this.#mayContinue) {
			return;
		}
		slice.begin(Math.max(0, this.#pace.owed));
		const isSpent = (records: number): boolean => {
			this.#pace.visited(records);
			return slice.isSpent(records) || !this.#mayContinue;
		};
		const began = meter.now();
		const heldAt = this.#oldestPin();
		this.#blockedAt = heldAt;
		const hashesBase = environment.usedBytes() <= STORE_WHOLE_CHECK_BYTES_MAX;
		const state = environment.engine.write((view) => {
			const before = readStoreState(view);
			this.#position = before;
			this.#isBlocked = !compactSlice(view, before, { isSpent }, { heldAt, tally: meter.swept, hashesBase });
			writeStoreState(view, before);
			return before;
		});
		this.#pending = isSweepPending(state);
		if (!this.#pending) {
			this.#thresholds = null;
			this.#isAwaited = false;
			this.#pace.end();
			// API workers read the store's size from its last LMDB commit.
			environment.engine.commit();
		}
		this.#maybeOverridePins();
		meter.sweptSlice(began, !this.#pending);
		this.#releaseUpTo(state.sweptRevision);
	}

	#releaseUpTo(revision: number): void {
		const swept = this.#deferred.filter((response) => response.awaitedRevision <= revision);
		if (swept.length > 0) {
			this.#deferred = this.#deferred.filter((response) => response.awaitedRevision > revision);
			this.#ports.release(swept);
		}
	}
}

function oldestOf(pins: ReadonlyMap<unknown, Pin>): number {
	return [...pins.values()].reduce((least, { oldest }) => Math.min(least, oldest), Number.MAX_SAFE_INTEGER);
}
