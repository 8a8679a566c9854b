/**
 * The log actor writes each iteration's appends to the WAL with one write and one fsync. It then sends `persisted` to the raft actor and releases the
 * peer messages that waited for the fsync. It makes no Raft decisions. Log reads (fetches) run after the write, so they see earlier appends.
 *
 * On a shared thread the fsync may run in the background (isFsyncInBackground). Appends that arrive meanwhile are written together afterwards (group
 * commit). Entries may be read and sent to followers before their fsync (Raft thesis 10.2.1), because the Raft core treats them as durable only after
 * `persisted`.
 */
import { assert, unreachable } from '../../base/assert.ts';
import type { Index, Term } from '../../base/brand.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { Append, Fetch, PeerFrame } from '../../protocol/messages.ts';
import type { Inbox } from '../../protocol/routes.ts';
import type { EntryId } from '../../raft/state.ts';
import type { LogBatch, LogStore } from '../../storage/wal/log-store.ts';
import type { Actor, Outbox } from '../actor.ts';

export interface LogActorOptions {
	/** Maximum number of compacted entries to delete in one idle iteration, so that the deletion does not hold up the next append. */
	readonly sweepRecordsMax: number;
	/** Null if the actor has its own thread. */
	readonly backgroundFsync: BackgroundFsync | null;
}

export interface LogActorPorts {
	readonly outbox: Outbox<'log'>;
	readonly store: LogStore;
	readonly logger: Logger;
	readonly clock: Clock;
}

/** A write with at least this many entries or payload bytes is slow enough to justify handing its fsync to another thread. */
export interface BackgroundFsync {
	readonly entriesMin: number;
	readonly bytesMin: number;
}

/** After an fsync has taken this long, the next one runs in the background. Meanwhile, the thread can serve reads and apply entries. */
const SLOW_FSYNC_SECONDS = 0.001;

export class LogActor implements Actor<'log'> {
	readonly #options: LogActorOptions;
	readonly #outbox: Outbox<'log'>;
	readonly #store: LogStore;
	readonly #logger: Logger;
	readonly #clock: Clock;
	#appends: Append[] = [];
	#fetches: Fetch[] = [];
	#compactTo: Index | null = null;
	/** True while a background fsync is in progress. */
	#isFsyncing = false;
	/** When the latest write began, and how long the last completed write took, including its fsync. Both are in seconds. */
	#writeBeganAt = 0;
	#writeSeconds = 0;
	#mayHaveStale = true;
	#hasTicked = false;
	/** Sequence number of the last append batch received. The Raft core numbers batches consecutively from 1. */
	#batch = 0;

	constructor(options: LogActorOptions, ports: LogActorPorts) {
		assert(options.sweepRecordsMax > 0, () => `sweepRecordsMax must be positive: ${options.sweepRecordsMax}`);
		this.#options = options;
		this.#outbox = ports.outbox;
		this.#store = ports.store;
		this.#logger = ports.logger;
		this.#clock = ports.clock;
	}

	start(): void {
		const { hardState, before, last, terms, mark } = this.#store.contents();
		this.#logger.log('info', 'log opened', { term: hardState.term, commit: hardState.commit, before: before.index, last });
		this.#outbox.post('raft', {
			kind: 'log_opened',
			term: hardState.term,
			vote: hardState.vote,
			commit: hardState.commit,
			beforeIndex: before.index,
			beforeTerm: before.term,
			last,
			runIndexes: terms.map((run) => run.index),
			runTerms: terms.map((run) => run.term),
			mark: mark === null ? null : [mark.index, mark.term],
		});
	}

	receive(message: Inbox<'log'>): void {
		switch (message.kind) {
			case 'append':
				// Batch 0 resets the log at startup (storage/wal/reconcile.ts). It precedes the Raft core's first batch.
				assert(message.batch === this.#batch + 1 || (message.batch === 0 && this.#batch === 0), () => `batch ${message.batch} after ${this.#batch}`);
				this.#batch = message.batch;
				this.#appends.push(message);
				return;
			case 'fetch':
				this.#fetches.push(message);
				return;
			case 'compact':
				this.#compactTo = message.upTo;
				return;
			default:
				unreachable(message);
		}
	}

	tick(): void {
		this.#hasTicked = true;
	}

	endIteration(): void {
		const isIdle = this.#appends.length === 0 && !this.#isFsyncing;
		if (this.#appends.length > 0 && !this.#isFsyncing) {
			this.#persist();
		}
		// Fetches wait until earlier appends are written, because an append may truncate the requested range.
		if (this.#appends.length === 0) {
			this.#serveFetches();
		}
		if (this.#compactTo !== null && !this.#isFsyncing) {
			this.#logger.log('debug', 'log compacted', { upTo: this.#compactTo });
			this.#store.compact(this.#compactTo);
			this.#compactTo = null;
			this.#mayHaveStale = true;
		} else if (isIdle && this.#hasTicked && this.#mayHaveStale) {
			this.#mayHaveStale = this.#store.sweep(this.#options.sweepRecordsMax);
		}
		this.#hasTicked = false;
	}

	isDrained(): boolean {
		return this.#appends.length === 0 && this.#fetches.length === 0 && !this.#isFsyncing;
	}

	#persist(): void {
		const appends = this.#appends;
		this.#appends = [];
		this.#mayHaveStale = true;
		// Compaction cannot run during a background fsync, and under load one is always in progress. Fsync inline if a compaction is due.
		const isInBackground = this.#compactTo === null && isFsyncInBackground(appends, this.#options.backgroundFsync, this.#writeSeconds);
		this.#writeBeganAt = this.#clock();
		const isDurable = this.#store.append(appends.map(toBatch), isInBackground ? () => this.#onFsynced(appends) : undefined);
		this.#isFsyncing = !isDurable;
		if (isDurable) {
			this.#acknowledge(appends);
		}
	}

	/** Called in a later iteration, when the background fsync has completed. */
	#onFsynced(appends: readonly Append[]): void {
		assert(this.#isFsyncing, 'an fsync completed, but none was in progress');
		this.#isFsyncing = false;
		this.#acknowledge(appends);
	}

	/** Sends the peer messages that waited for the fsync, and reports `persisted`. Invariant: all of `appends` are fsynced. */
	#acknowledge(appends: readonly Append[]): void {
		const at = this.#clock();
		this.#writeSeconds = at - this.#writeBeganAt;
		const frames: PeerFrame[] = [];
		for (const append of appends) {
			frames.push(...append.after);
		}
		if (frames.length > 0) {
			this.#outbox.post('peer', { kind: 'send', frames });
		}
		for (const append of appends) {
			const count = append.terms.length;
			this.#outbox.post('raft', {
				kind: 'persisted',
				batch: append.batch,
				lastIndex: (count === 0 ? 0 : append.first + count - 1) as Index,
				lastTerm: (append.terms[count - 1] ?? 0) as Term,
				at,
			});
		}
	}

	#serveFetches(): void {
		const fetches = this.#fetches;
		this.#fetches = [];
		for (const fetch of fetches) {
			assert(fetch.lo > 0 && fetch.lo < fetch.hi, () => `fetch of [${fetch.lo}, ${fetch.hi})`);
			const { first, terms, kinds, payloads } = this.#store.read(fetch.lo, fetch.hi, fetch.bytesMax);
			this.#outbox.post('raft', { kind: 'fetched', first, terms, kinds, payloads, member: fetch.member, lo: fetch.lo, hi: fetch.hi });
		}
	}
}

function toBatch(append: Append): LogBatch {
	return {
		resetTo: toPoint(append.resetTo),
		truncateFrom: append.truncateFrom,
		entries: append,
		hardState: { term: append.term, vote: append.vote, commit: append.commit },
		mark: toPoint(append.mark),
	};
}

function toPoint(pair: readonly [Index, Term] | null): EntryId | null {
	return pair === null ? null : { index: pair[0], term: pair[1] };
}

/**
 * Decides whether the log actor fsyncs inline or on a background thread.
 * `thresholds` is null if the log actor has its own thread, which can simply block. A shared thread uses a background fsync for large writes, on a
 * slow disk, and on the leader, which must handle follower acknowledgments meanwhile. For other writes, the handoff would only add latency.
 */
export function isFsyncInBackground(appends: readonly Append[], thresholds: BackgroundFsync | null, lastFsyncSeconds = 0): boolean {
	if (thresholds === null) {
		return false;
	}
	if (lastFsyncSeconds >= SLOW_FSYNC_SECONDS) {
		return true;
	}
	let entries = 0;
	let bytes = 0;
	for (const { payloads, isSent } of appends) {
		for (const payload of payloads) {
			entries += 1;
			bytes += payload.length;
			if (isSent || entries >= thresholds.entriesMin || bytes >= thresholds.bytesMin) {
				return true;
			}
		}
	}
	return false;
}
