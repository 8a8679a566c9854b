/**
 * Applies an entry that deletes many keys in steps, so that the store actor can renew leases meanwhile. Such an entry can take longer than a TTL.
 *
 * Between two steps, the open LMDB transaction holds a part of a revision. Nothing may read or commit it. All messages and jobs that could use the
 * engine therefore wait until the entry is complete, exactly as if the thread were busy. Ticks are skipped, so no lease expires during that time.
 */
import { runToCompletion, type Steps } from '../../base/jobs/steps.ts';
import type { Metric } from '../../base/metric.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { Inbox } from '../../protocol/routes.ts';

export interface LargeEntryPorts {
	readonly executor: Executor;
	/** Called when the entry is applied. */
	readonly finished: (postponed: readonly (() => void)[]) => void;
}

/** Deleting this many keys takes roughly a tenth of a second. */
export const LARGE_DELETION_KEYS = 10_000;
/** The lowest threshold, for a full disk. This many keys can take a mebibyte. */
export const LOW_SPACE_DELETION_KEYS = 256;
/** Four pages, which is more than the deletion of one key can take. */
const DELETED_KEY_BYTES_MAX = 16 * 2 ** 10;

/** Returns the number of keys from which a deletion is large. On a nearly full disk, that includes each one that might exceed the free space. */
export function largeDeletionKeysFor(freeBytes: number): number {
	return Math.max(LOW_SPACE_DELETION_KEYS, Math.min(LARGE_DELETION_KEYS, Math.floor(freeBytes / DELETED_KEY_BYTES_MAX)));
}

/** The messages whose handlers do not use the engine, provided that all earlier entries were committed to LMDB. */
const HANDLED_MEANWHILE: ReadonlySet<Inbox<'store'>['kind']> = new Set(['apply', 'wal_synced', 'await_store', 'lease_request', 'read_granted']);

export class LargeEntry {
	/** The store's metrics from before the entry. */
	readonly metrics: readonly Metric[];
	readonly #steps: Steps<void>;
	readonly #ports: LargeEntryPorts;
	/** The senders bound their outstanding requests, and each job schedules one time slice at a time. */
	readonly #postponed: (() => void)[] = [];
	#hasRoleChanged = false;
	#isClosed = false;

	constructor(steps: Steps<void>, metrics: readonly Metric[], ports: LargeEntryPorts) {
		this.#steps = steps;
		this.metrics = metrics;
		this.#ports = ports;
		ports.executor.run(() => this.#step());
	}

	/** Must be called for each message, in order. After a change of role, a granted read no longer proves that this member is the leader. */
	admits({ kind }: Inbox<'store'>): boolean {
		this.#hasRoleChanged ||= kind === 'role_changed';
		return HANDLED_MEANWHILE.has(kind) && !(this.#hasRoleChanged && (kind === 'lease_request' || kind === 'read_granted'));
	}

	postpone(work: () => void): void {
		this.#postponed.push(work);
	}

	/** Completes the entry at once, and drops the postponed work. */
	close(): void {
		this.#isClosed = true;
		runToCompletion(this.#steps);
	}

	#step(): void {
		if (this.#isClosed) {
			return;
		}
		if (this.#steps.next().done !== true) {
			this.#ports.executor.run(() => this.#step());
			return;
		}
		this.#ports.finished(this.#postponed);
	}
}
