/** The dependencies (ports) that the store actor shares with its parts. */
import type { Clock } from '../../protocol/interfaces/clock.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { Defragmenter, StoreEnvironment } from '../../protocol/interfaces/store-environment.ts';
import type { WorkSlice } from '../../protocol/interfaces/work-slice.ts';
import type { Outbox } from '../actor.ts';

export interface WorkerCounts {
	readonly apiWorkers: number;
	readonly watchWorkers: number;
}

export interface StorePorts {
	readonly outbox: Outbox<'store'>;
	readonly environment: StoreEnvironment;
	readonly defragmenter: Defragmenter;
	readonly executor: Executor;
	/** Runs background jobs such as the sweep and hashes. */
	readonly background: Executor;
	readonly slice: WorkSlice;
	readonly logger: Logger;
	readonly clock: Clock;
}

/** The ports of a job that runs in time slices. `executor` is the actor's `background` executor. */
export interface JobPorts extends Pick<StorePorts, 'environment' | 'executor' | 'slice'> {
	/** False while a snapshot is about to replace the store, and during shutdown, when a scheduled time slice could run after the store is closed. */
	readonly mayRun: () => boolean;
}
