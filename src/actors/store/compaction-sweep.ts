/**
 * Runs the compaction sweep, which deletes compacted history in time slices so that entries can be applied in between. A Compact request with
 * `physical` set gets its response once the sweep reaches its revision. The sweep pauses at the oldest revision that a read has pinned.
 */

import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { StoreEnvironment } from '../../protocol/interfaces/store-environment.ts';
import type { WorkSlice } from '../../protocol/interfaces/work-slice.ts';
import { NO_PIN } from '../../protocol/messages.ts';
import { compactSlice, isSweepPending } from '../../state/mvcc/compaction.ts';
import { readStoreState, type StoreState, writeStoreState } from '../../state/mvcc/store-state.ts';
import type { DeferredResponse } from './entries.ts';
import type { StoreMeter } from './metrics.ts';

export interface CompactionSweepPorts {
	readonly environment: StoreEnvironment;
	readonly executor: Executor;
	/** Like `executor`, but pauses while the CPUs are saturated. */
	readonly throttled: Executor;
	readonly isSpaceLow: () => boolean;
	readonly slice: WorkSlice;
	readonly meter: StoreMeter;
	/** False while a snapshot is being installed. */
	readonly mayWrite: () => boolean;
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
	#compactRevision = -1;
	/** True if a compaction arrived before the previous one was swept, or once space is low. The sweep then ignores the CPU load. */
	#isUrgent = false;
	/** True while a pin prevents further progress. */
	#isBlocked = false;
	#scheduled = false;
	#deferred: readonly DeferredResponse[] = [];

	constructor(pinTicksMax: number, ports: CompactionSweepPorts) {
		this.#pinTicksMax = pinTicksMax;
		this.#ports = ports;
	}

	/** True while a sweep is pending and not urgent. Latency then comes before its speed: its slices are short, and checkpoints are small. */
	get isThrottled(): boolean {
		return this.#pending && !this.#isUrgent;
	}

	/** Called after each batch. */
	executed(state: StoreState, deferred: readonly DeferredResponse[]): void {
		if (state.compactRevision > this.#compactRevision) {
			this.#compactRevision = state.compactRevision;
			this.#isUrgent = this.#pending || this.#ports.isSpaceLow();
		}
		this.#pending = isSweepPending(state);
		if (deferred.length > 0) {
			this.#deferred = [...this.#deferred, ...deferred];
		}
	}

	/** Called when the store was opened or replaced. Deferred responses of the previous store are dropped. */
	reopen(state: StoreState): void {
		this.#pending = isSweepPending(state);
		this.#compactRevision = state.compactRevision;
		this.#isUrgent = this.#pending && this.#ports.isSpaceLow();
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
		this.#isUrgent ||= this.#pending && this.#ports.mayWrite() && this.#ports.isSpaceLow();
		for (const [workerId, pin] of this.#pins) {
			pin.ticks++;
			if (pin.ticks > this.#pinTicksMax) {
				this.pin(workerId, NO_PIN);
			}
		}
	}

	schedule(): void {
		if (this.#pending && !this.#isBlocked && !this.#scheduled && !this.#ports.environment.sweepMustWait) {
			this.#scheduled = true;
			(this.#isUrgent ? this.#ports.executor : this.#ports.throttled).run(() => {
				this.#scheduled = false;
				this.#run();
			});
		}
	}

	#run(): void {
		const { environment, slice, meter, mayWrite, release } = this.#ports;
		if (!this.#pending || !mayWrite() || environment.sweepMustWait) {
			return;
		}
		slice.begin(this.isThrottled);
		const began = meter.now();
		const heldAt = Math.min(Number.MAX_SAFE_INTEGER, ...[...this.#pins.values()].map(({ oldest }) => oldest));
		const state = environment.engine.write((view) => {
			const before = readStoreState(view);
			this.#isBlocked = !compactSlice(view, before, slice, { heldAt, tally: meter.swept });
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
