/**
 * Checks each watch stream against the committed log, according to etcd's watch guarantees. Events are filtered, ordered and unique, revisions are
 * never split, and none is missing between the start and the last reported revision. A progress notification is never ahead of an unsent event, and
 * never goes backward. Previous values are correct, and a watch is canceled as compacted only if a compaction overtook it. A client resumes right
 * after its last revision, so correct streams also leave no gaps between them.
 */
import type { Kv } from '../history.ts';
import { verify } from '../verdict.ts';
import type { RecordedStream, SeenEvent } from '../watch-record.ts';
import { formatKvs, type Replay } from './replay.ts';

export class WatchStreams {
	readonly #replay: Replay;
	events = 0;
	bookmarks = 0;
	compacted = 0;

	constructor(replay: Replay) {
		this.#replay = replay;
	}

	check(streams: readonly RecordedStream[]): void {
		for (const stream of streams) {
			this.#checkStream(stream);
		}
	}

	#checkStream(stream: RecordedStream): void {
		const where = `watcher ${stream.client} on member ${stream.member} from revision ${stream.start}`;
		let start = stream.start;
		/** All revisions below this one have been checked. */
		let next = stream.start;
		/** The highest revision of an event or a progress notification so far. A client that resumes has seen the one before its start. */
		let bookmark = stream.start - 1;
		let isCanceled = false;
		for (const seen of stream.seen) {
			verify(!isCanceled, 'a watch ends once', () => `${where} received ${seen.kind} after it was canceled`);
			switch (seen.kind) {
				case 'created':
					start = stream.start === 0 ? seen.revision + 1 : stream.start;
					next = start;
					break;
				case 'events':
					next = this.#checkEvents(stream, next, seen.events, where);
					bookmark = Math.max(bookmark, next - 1);
					break;
				case 'progress':
					verify(seen.revision >= bookmark, 'bookmarkable', () => `${where}: progress ${seen.revision} is below the earlier revision ${bookmark}`);
					bookmark = seen.revision;
					this.bookmarks++;
					this.#checkNoneUnsent(stream, { from: next, upTo: seen.revision }, `${where}: progress ${seen.revision}`);
					next = Math.max(next, seen.revision + 1);
					break;
				case 'compacted':
					isCanceled = true;
					this.compacted++;
					verify(
						seen.compactRevision > start && seen.compactRevision <= this.#replay.compacted,
						'compacted watches',
						() =>
							`${where} was canceled for a compaction at ${seen.compactRevision}, but it started at ${start} and the compact revision is ${this.#replay.compacted}`,
					);
					verify(
						seen.compactRevision > next,
						'compacted watches',
						() => `${where} was canceled for a compaction at ${seen.compactRevision}, but its next revision ${next} was still available`,
					);
			}
		}
	}

	/** Checks that `events` are exactly the matching changes from `next` up to the last event's revision. Returns the revision after that. */
	#checkEvents(stream: RecordedStream, next: number, events: readonly SeenEvent[], where: string): number {
		const first = events[0]?.revision ?? 0;
		const last = events.at(-1)?.revision ?? 0;
		verify(first >= next, 'ordered and unique', () => `${where} received revision ${first}, expected ${next} or later`);
		verify(
			last <= this.#replay.revision,
			'reliable',
			() => `${where} received revision ${last}, but the log ends at revision ${this.#replay.revision}`,
		);
		const expected: string[] = [];
		for (let revision = next; revision <= last; revision++) {
			expected.push(...this.#changesOf(stream, revision));
		}
		const actual = events.map((event) => formatEvent(event.revision, event.isDelete ? null : event.kv, event.kv.key));
		verify(
			sorted(actual, events) === expected.join('; '),
			'reliable and atomic',
			() => `${where} received "${actual.join('; ')}" starting at revision ${next}, expected "${expected.join('; ')}"`,
		);
		for (const event of events) {
			this.#checkPrevious(stream, event, where);
		}
		this.events += events.length;
		return last + 1;
	}

	#checkPrevious(stream: RecordedStream, { revision, kv, previous }: SeenEvent, where: string): void {
		const before = this.#replay.states[revision - 1]?.get(kv.key) ?? null;
		// The previous value may be omitted if it was compacted.
		const mayLack = before === null || !stream.previous || this.#replay.compacted >= revision;
		verify(
			previous === null ? mayLack : stream.previous && before !== null && formatKvs([previous]) === formatKvs([before]),
			'previous values',
			() => `${where}: the previous value of ${kv.key} at revision ${revision} is ${previous?.value}, expected ${before?.value}`,
		);
	}

	#checkNoneUnsent(stream: RecordedStream, { from, upTo }: { readonly from: number; readonly upTo: number }, context: string): void {
		verify(upTo <= this.#replay.revision, 'bookmarkable', () => `${context}, but the log ends at revision ${this.#replay.revision}`);
		for (let revision = from; revision <= upTo; revision++) {
			const [unsent] = this.#changesOf(stream, revision);
			verify(unsent === undefined, 'bookmarkable', () => `${context} is ahead of the unsent event "${unsent}"`);
		}
	}

	/** Returns the matching changes in key order. The order of events within a revision is not checked. */
	#changesOf(stream: RecordedStream, revision: number): string[] {
		return (this.#replay.changes[revision] ?? [])
			.filter(({ key, kv }) => isIn(stream, key) && !(kv === null ? stream.noDelete : stream.noPut))
			.map(({ key, kv }) => formatEvent(revision, kv, key));
	}
}

function isIn({ key: lo, rangeEnd }: RecordedStream, key: string): boolean {
	return rangeEnd === '' ? key === lo : key >= lo && key < rangeEnd;
}

function formatEvent(revision: number, kv: Kv | null, key: string): string {
	return kv === null ? `${revision} ${key} deleted` : `${revision} ${formatKvs([kv])}`;
}

/** Sorts events by key within each revision. Revisions that are out of order are left that way, so that the comparison fails. */
function sorted(texts: readonly string[], events: readonly SeenEvent[]): string {
	const rows = events.map(({ revision, kv }, at) => ({ revision, key: kv.key, at, before: at === 0 ? 0 : (events[at - 1]?.revision ?? 0) }));
	const isOrdered = rows.every(({ revision, before }) => revision >= before);
	const order = isOrdered ? rows.sort((a, b) => a.revision - b.revision || (a.key < b.key ? -1 : 1)) : rows;
	return order.map(({ at }) => texts[at]).join('; ');
}
