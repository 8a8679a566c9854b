/** Returns the store to data format 1 for a downgrade, by decompressing its values in throttled time slices. */
import { RECOVERED_AT_BYTES } from '../../base/disk-thresholds.ts';
import { schedulerOf } from '../../protocol/interfaces/executor.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { decompressPage, HISTORY_START, PAGE_RECORDS } from '../../state/mvcc/compression/decompression.ts';
import { readStoreState, writeStoreState } from '../../state/mvcc/store-state.ts';
import type { JobPorts } from './ports.ts';

export interface DecompressorPorts extends JobPorts {
	readonly logger: Logger;
	readonly ticksPerSecond: number;
	/** True while the cluster is being downgraded. */
	readonly isDowngrading: () => boolean;
	/** The disk space that is available to the store, or null if it is unknown. */
	readonly freeBytes: () => number | null;
}

const PROGRESS_SECONDS = 10;

export class StoreDecompressor {
	readonly #ports: DecompressorPorts;
	#next = HISTORY_START;
	readonly #scheduleSlice: () => void;
	/** Ticks since the work began. */
	#ticks = 0;

	constructor(ports: DecompressorPorts) {
		this.#ports = ports;
		this.#scheduleSlice = schedulerOf(ports.executor, () => this.#run());
	}

	/** Starts the work, or resumes it after it had to wait. */
	tick(): void {
		const { environment, isDowngrading, mayRun, logger, ticksPerSecond } = this.#ports;
		if (!isDowngrading() || !mayRun()) {
			return;
		}
		const { compressedRecords } = environment.engine.read(readStoreState);
		if (compressedRecords === 0) {
			if (this.#ticks > 0) {
				logger.log('info', 'all values are decompressed; the store has data format 1', {});
			}
			this.#ticks = 0;
			return;
		}
		if (this.#ticks++ % (PROGRESS_SECONDS * ticksPerSecond) === 0) {
			const fields = { 'compressed-values': compressedRecords };
			if (this.#hasSpace()) {
				logger.log('info', 'decompressing values for the downgrade', fields);
			} else {
				logger.log('warn', 'decompression for the downgrade is waiting for free disk space', fields);
			}
		}
		this.#scheduleSlice();
	}

	#hasSpace(): boolean {
		return (this.#ports.freeBytes() ?? RECOVERED_AT_BYTES) >= RECOVERED_AT_BYTES;
	}

	#run(): void {
		const { environment, slice, isDowngrading, mayRun } = this.#ports;
		if (!isDowngrading() || !mayRun() || environment.sweepMustWait || !this.#hasSpace()) {
			return;
		}
		slice.begin();
		const left = environment.engine.write((view) => {
			const state = readStoreState(view);
			do {
				this.#next = decompressPage(view, state, this.#next);
			} while (state.compressedRecords > 0 && !slice.isSpent(PAGE_RECORDS));
			writeStoreState(view, state);
			return state.compressedRecords;
		});
		if (left > 0) {
			this.#scheduleSlice();
		}
	}
}
