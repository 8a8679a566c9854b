/**
 * Distributes a revision that does not fit in a slice to the watchers of one index, in bounded steps:
 *
 * 1. One scan of the revision finds, for each interest (the watchers of one key or range), the span of records that contains its events.
 * 2. An interest with few events receives them as an ordinary response.
 * 3. The other watchers are passed to streamed-responses.ts. The index continues with the next revision, and does not wait for them.
 *
 * Invariant: a watcher that joins the index in the meantime has a `next` above the revision.
 */
import { HEADER_BYTES } from '../../state/mvcc/history.ts';
import { locateKey } from '../../state/mvcc/stored-key-value.ts';
import { releaseEvents } from '../../state/watch/event-encoding.ts';
import { lengthOf } from '../../state/watch/event-memory.ts';
import type { Interest } from '../../state/watch/interest.ts';
import { encodeChange, type HistoryView } from '../../state/watch/record-events.ts';
import { findCompaction, readSpan, type Span, type StepLimits, SUB_END } from '../../state/watch/revision-span.ts';
import type { WatchIndex } from '../../state/watch/watch-index.ts';
import { includesKey } from '../../state/watch/watched-keys.ts';
import type { Watcher } from '../../state/watch/watcher.ts';
import type { StreamedPorts, StreamedResponses } from './streamed-responses.ts';

export interface LargeRevisionPorts extends StreamedPorts {
	readonly streamed: StreamedResponses;
}

/** Starting a scan costs about as much as reading this many records. */
const SCAN_COST_RECORDS = 20;

export class LargeRevision {
	readonly revision: number;
	readonly #index: WatchIndex;
	readonly #limits: StepLimits;
	readonly #ports: LargeRevisionPorts;
	readonly #unpin: () => void;
	/** The sub-revision at which the scan continues. */
	#scanned = 0;
	/** The interests that await step 2, and those that await step 3. */
	readonly #found = new Map<Interest, Span & { hi: number }>();
	readonly #remaining = new Map<Interest, Span>();

	constructor(revision: number, index: WatchIndex, limits: StepLimits, ports: LargeRevisionPorts) {
		this.revision = revision;
		this.#index = index;
		this.#limits = limits;
		this.#ports = ports;
		this.#unpin = ports.pinEvents(revision);
	}

	/** Returns true after the last step. */
	step(): boolean {
		const isDone = this.#index.size === 0 || this.#ports.feed.readHistory((history) => this.#step(history));
		if (isDone) {
			this.#unpin();
		}
		return isDone;
	}

	#step(history: HistoryView): boolean {
		const compactRevision = findCompaction(history, this.revision);
		if (compactRevision !== null) {
			for (const watcher of this.#needing(this.#index.watchers())) {
				this.#ports.feed.cancelCompacted(watcher, compactRevision);
			}
			return true;
		}
		if (this.#scanned < SUB_END) {
			this.#scan(history);
			return false;
		}
		this.#deliverSmall(history);
		if (this.#found.size > 0) {
			return false;
		}
		this.#streamRemaining();
		return true;
	}

	#scan(history: HistoryView): void {
		const { revision } = this;
		this.#scanned = readSpan(history, { revision, lo: this.#scanned, hi: SUB_END }, this.#limits, ({ sub, record }) => {
			this.#index.match(locateKey(record, HEADER_BYTES), (interest) => {
				const span = this.#found.get(interest);
				if (span === undefined) {
					this.#found.set(interest, { revision, lo: sub, hi: sub + 1 });
				} else {
					span.hi = sub + 1;
				}
			});
			return 0;
		});
	}

	#deliverSmall(history: HistoryView): void {
		const { recordsMax, bytesMax } = this.#limits;
		let records = 0;
		let bytes = 0;
		for (const [interest, span] of this.#found) {
			if (records >= recordsMax || bytes >= bytesMax) {
				return;
			}
			this.#found.delete(interest);
			if (span.hi - span.lo <= recordsMax && interest.watchers.some(({ stream }) => this.#ports.streams.hasCredit(stream))) {
				records += SCAN_COST_RECORDS + span.hi - span.lo;
				bytes += this.#maybeDeliver(history, interest, span);
			} else {
				this.#remaining.set(interest, span);
			}
		}
	}

	/** Delivers the interest's events if they can be read in one step. Returns the number of bytes that were encoded. */
	#maybeDeliver(history: HistoryView, interest: Interest, span: Span): number {
		releaseEvents();
		const needed = { withoutPrevious: interest.prevKvs < interest.watchers.length, withPrevious: interest.prevKvs > 0 };
		let total = 0;
		const next = readSpan(history, span, this.#limits, (change) => {
			if (!includesKey(interest.keys, locateKey(change.record, HEADER_BYTES))) {
				return 0;
			}
			const event = encodeChange(history, change, needed);
			const bytes = lengthOf(event.withoutPrevious) + lengthOf(event.withPrevious);
			interest.push(event);
			total += bytes;
			return bytes;
		});
		if (next === span.hi) {
			this.#ports.feed.deliver(interest);
		} else {
			interest.dropEvents(this.revision);
			this.#remaining.set(interest, span);
		}
		return total;
	}

	/** Checks all credit first. A streamed response takes its stream's credit, so each further watcher of that stream would need another scan. */
	#streamRemaining(): void {
		const { feed, streamed } = this.#ports;
		for (const { watchers } of this.#remaining.keys()) {
			for (const watcher of this.#needing(watchers)) {
				feed.maybePark(watcher, this.revision);
			}
		}
		for (const [{ watchers }, span] of this.#remaining) {
			streamed.begin(this.#needing(watchers), span);
		}
	}

	#needing(watchers: readonly Watcher[]): readonly Watcher[] {
		return watchers.filter(({ next }) => next <= this.revision);
	}
}
