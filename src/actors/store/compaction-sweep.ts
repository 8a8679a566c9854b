/**
 * Runs the compaction sweep, which deletes compacted history in time slices so that entries can be applied in between. A Compact request with
 * `physical` set gets its response once the sweep reaches its revision. The sweep pauses at the oldest revision that a read has pinned.
 */

import { STORE_WHOLE_CHECK_BYTES_MAX } from '../../base/limits.ts';
import { SWEPT_PER_WRITTEN } from '../../base/pacing.ts';
import { schedulerOf } from '../../protocol/interfaces/executor.ts';
import { NO_PIN } from '../../protocol/messages.ts';
import { compactSlice, isSweepPending } from '../../state/mvcc/compaction.ts';
import { readStoreState, type StoreState, writeStoreState } from '../../state/mvcc/store-state.ts';
import type { DeferredResponse } from './entries.ts';
import type { StoreMeter } from './metrics.ts';
import type { JobPorts } from './ports.ts';

export interface CompactionSweepPorts extends JobPorts {
	readonly meter: StoreMeter;
	/** Sends the responses to physical compactions whose revision the sweep has reached. */
	readonly release: (responses: readonly DeferredResponse[]) => void;
}

/** The oldest revision that an API worker is still reading, and the age of that pin. */
interface Pin {
	readonly oldest: number;
	ticks: number;
}

export class CompactionSweep {
	readonly #pinTicksMax: number;
	readonly #ports: CompactionSweepPorts;
	readonly #pins = new Map<number, Pin>();
	#pending = false;
	/** The records that the sweep must still visit to keep up with client writes. #written is the write count when this was last updated. */
	#owed = 0;
	#written = 0;
	/** True while a pin prevents further progress. */
	#isBlocked = false;
	readonly #scheduleSlice: () => void;
	#deferred: readonly DeferredResponse[] = [];

	constructor(pinTicksMax: number, ports: CompactionSweepPorts) {
		this.#pinTicksMax = pinTicksMax;
		this.#ports = ports;
		this.#scheduleSlice = schedulerOf(ports.executor, () => this.#run());
	}

	/** Called after each batch. */
	executed(state: StoreState, deferred: readonly DeferredResponse[]): void {
		const { written } = this.#ports.meter.space;
		this.#owed = this.#pending ? this.#owed + SWEPT_PER_WRITTEN * (written - this.#written) : 0;
		this.#written = written;
		this.#pending = isSweepPending(state);
		if (deferred.length > 0) {
			this.#deferred = [...this.#deferred, ...deferred];
		}
	}

	/** Called when the store was opened or replaced. Deferred responses of the previous store are dropped. */
	reopen(state: StoreState): void {
		this.#pending = isSweepPending(state);
		this.#isBlocked = false;
		this.#deferred = [];
	}

	/** Sets the oldest revision that a worker is reading. NO_PIN removes its pin. */
	pin(workerId: number, oldest: number): void {
		this.#isBlocked = false;
		if (oldest === NO_PIN) {
			this.#pins.delete(workerId);
		} else {
			this.#pins.set(workerId, { oldest, ticks: 0 });
		}
	}

	tick(): void {
		for (const [workerId, pin] of this.#pins) {
			pin.ticks++;
			if (pin.ticks > this.#pinTicksMax) {
				this.pin(workerId, NO_PIN);
			}
		}
	}

	schedule(): void {
		if (this.#pending && !this.#isBlocked && !this.#ports.environment.sweepMustWait) {
			this.#scheduleSlice();
		}
	}

	#run(): void {
		const { environment, slice, meter, mayRun, release } = this.#ports;
		if (!this.#pending || !mayRun() || environment.mustWait || environment.sweepMustWait) {
			return;
		}
		slice.begin(this.#owed);
		const isSpent = (records: number): boolean => {
			this.#owed = Math.max(0, this.#owed - records);
			return slice.isSpent(records);
		};
		const began = meter.now();
		const heldAt = Math.min(Number.MAX_SAFE_INTEGER, ...[...this.#pins.values()].map(({ oldest }) => oldest));
		const hashesBase = environment.usedBytes() <= STORE_WHOLE_CHECK_BYTES_MAX;
		const state = environment.engine.write((view) => {
			const before = readStoreState(view);
			this.#isBlocked = !compactSlice(view, before, { isSpent }, { heldAt, tally: meter.swept, hashesBase });
			writeStoreState(view, before);
			return before;
		});
		this.#pending = isSweepPending(state);
		meter.sweptSlice(began, !this.#pending);
		const swept = this.#deferred.filter((response) => response.awaitedRevision <= state.sweptRevision);
		if (swept.length > 0) {
			this.#deferred = this.#deferred.filter((response) => response.awaitedRevision > state.sweptRevision);
			release(swept);
		}
	}
}
