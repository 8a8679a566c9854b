/**
 * Keeps the store's checkpoints behind the local WAL. The store may apply entries that only other members have fsynced (raft/applying.ts). After a
 * crash, however, it must reopen at an index that its own WAL contains, or startup would conclude that the WAL has lost entries.
 *
 * With a slow WAL and steady writes, the store is always ahead. A checkpoint therefore starts regardless, and waits just before it takes effect.
 */
import { assert } from '../../base/assert.ts';
import type { AppliedPoint } from '../../protocol/interfaces/store-environment.ts';
import type { StorePorts } from './ports.ts';

export class StoreCheckpoints {
	readonly #ports: StorePorts;
	/** The highest index at which a checkpoint may take effect. */
	#synced = 0;
	/** The running checkpoint, if it is waiting for the WAL. */
	#waiting: { readonly index: number; readonly proceed: () => void } | null = null;

	constructor(ports: StorePorts) {
		this.#ports = ports;
	}

	/** Called when the WAL is durable up to `index`, or when a store was opened there. */
	synced(index: number): void {
		this.#synced = Math.max(this.#synced, index);
		const waiting = this.#waiting;
		if (waiting !== null && waiting.index <= this.#synced) {
			this.#waiting = null;
			waiting.proceed();
		}
	}

	/** Starts a checkpoint of the latest LMDB commit, which must be at `applied`. */
	start(applied: AppliedPoint): void {
		const { environment, outbox } = this.#ports;
		const done = (point: AppliedPoint): void => outbox.post('raft', { kind: 'checkpointed', index: point.index, term: point.term });
		environment.startCheckpoint(applied, done, (proceed) => {
			assert(this.#waiting === null, 'two checkpoints are waiting for the WAL');
			this.#waiting = { index: applied.index, proceed };
			this.synced(this.#synced);
		});
	}

	/** Checkpoints synchronously. Returns false, and does nothing, if the WAL is behind. */
	takeNow(applied: AppliedPoint): boolean {
		const isInWal = applied.index <= this.#synced;
		if (isInWal) {
			this.#ports.environment.checkpointNow(applied);
		}
		return isInWal;
	}
}
