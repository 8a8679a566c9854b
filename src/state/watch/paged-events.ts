/**
 * The events of one large revision, for watchers with the same keys and flags. A first pass measures the responses. Their events are then encoded
 * page by page. Before each step, the caller must check that the revision is not compacted (findCompaction in revision-span.ts).
 */
import { HEADER_BYTES, isTombstoneAt } from '../mvcc/history.ts';
import { locateKey } from '../mvcc/stored-key-value.ts';
import { fieldOf, isFiltered } from './chunks.ts';
import { releaseEvents } from './event-encoding.ts';
import { type EventBytes, lengthOf } from './event-memory.ts';
import { type Change, encodeChange, type HistoryView, measureChange } from './record-events.ts';
import { readSpan, type Span, type StepLimits } from './revision-span.ts';
import { includesKey, type WatchedKeys } from './watched-keys.ts';
import { WATCH_FLAG, type Watcher } from './watcher.ts';

/** The first and the last record of the span each yield an event. */
export interface MeasuredResponse extends Span {
	hi: number;
	/** Total size of the events. */
	bytes: number;
}

export interface EventPage {
	/** Valid until the next events are read on this thread. Empty if the step found none. */
	readonly events: readonly EventBytes[];
	readonly bytes: number;
	/** The sub-revision at which the next page starts. */
	readonly next: number;
}

export class PagedEvents {
	/** More than one only for watchers that enabled fragments. */
	readonly responses: MeasuredResponse[] = [];
	count = 0;
	readonly #keys: WatchedKeys;
	readonly #flags: number;
	readonly #withPrevious: boolean;
	readonly #responseBytesMax: number;
	#unmeasured: Span;

	constructor(span: Span, watcher: Watcher, fragmentBytes: number) {
		this.#unmeasured = span;
		this.#keys = watcher.keys;
		this.#flags = watcher.flags;
		this.#withPrevious = watcher.has(WATCH_FLAG.prevKv);
		this.#responseBytesMax = watcher.has(WATCH_FLAG.fragment) ? fragmentBytes : Number.POSITIVE_INFINITY;
	}

	get revision(): number {
		return this.#unmeasured.revision;
	}

	/** Runs one step of the first pass. Returns true once `responses` and `count` are complete. */
	measure(history: HistoryView, limits: StepLimits): boolean {
		const lo = readSpan(history, this.#unmeasured, limits, (change) => (this.#matches(change) ? this.#measureEvent(history, change) : 0));
		this.#unmeasured = { ...this.#unmeasured, lo };
		return lo === this.#unmeasured.hi;
	}

	/** Encodes the first events of the span. */
	readPage(history: HistoryView, span: Span, limits: StepLimits): EventPage {
		releaseEvents();
		const needed = { withoutPrevious: !this.#withPrevious, withPrevious: this.#withPrevious };
		const events: EventBytes[] = [];
		let bytes = 0;
		const next = readSpan(history, span, limits, (change) => {
			if (!this.#matches(change)) {
				return 0;
			}
			const event = fieldOf(encodeChange(history, change, needed), this.#flags);
			events.push(event);
			bytes += lengthOf(event);
			return lengthOf(event);
		});
		return { events, bytes, next };
	}

	#measureEvent(history: HistoryView, change: Change): number {
		const bytes = measureChange(history, change, this.#withPrevious);
		const last = this.responses.at(-1);
		if (last === undefined || last.bytes + bytes > this.#responseBytesMax) {
			this.responses.push({ revision: change.main, lo: change.sub, hi: change.sub + 1, bytes });
		} else {
			last.hi = change.sub + 1;
			last.bytes += bytes;
		}
		this.count++;
		return bytes;
	}

	#matches({ record }: Change): boolean {
		return !isFiltered(isTombstoneAt(record, 0), this.#flags) && includesKey(this.#keys, locateKey(record, HEADER_BYTES));
	}
}
