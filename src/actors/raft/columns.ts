/** Converts between the Raft core's types and actor messages, which hold entries as parallel arrays (columns). Also builds the core's boot state. */
import type { Index } from '../../base/brand.ts';
import type { Append, EntryColumns, LogOpened, PeerFrame, StoreOpened } from '../../protocol/messages.ts';
import { channelOf, encodeEnvelope, isReplaceable } from '../../protocol/peer-codec.ts';
import type { BootState } from '../../raft/config.ts';
import type { Envelope } from '../../raft/message.ts';
import type { PersistBatch } from '../../raft/output.ts';
import type { Entry, EntryId, LogSummary } from '../../raft/state.ts';
import { reconcile } from '../../storage/wal/reconcile.ts';

/** Throws FatalError if the log and the store are inconsistent. */
export function bootState(log: LogOpened, store: StoreOpened, { bootstrap, isAbstaining }: Pick<BootState, 'bootstrap' | 'isAbstaining'>): BootState {
	const { membership } = store;
	const found = reconcile(log, store);
	if (found.kind === 'reset') {
		return { log: emptyAfter(log, found.to), applied: found.to, membership, bootstrap: null, isAbstaining, resetTo: found.to, isMarkStale: false };
	}
	const isNew = log.term === 0 && log.last === 0 && store.applied === 0;
	const { log: summary, applied } = found;
	return { log: summary, applied, membership, bootstrap: isNew ? bootstrap : null, isAbstaining, resetTo: null, isMarkStale: log.mark !== null };
}

/** Returns a summary of an empty log that starts after `point`, with the same term and vote. The core's first write performs this reset. */
function emptyAfter(log: LogOpened, point: EntryId): LogSummary {
	return { hardState: { term: log.term, vote: log.vote, commit: point.index }, before: point, last: point.index, terms: [] };
}

export function toColumns(entries: readonly Entry[]): EntryColumns {
	return {
		first: entries[0]?.index ?? (0 as Index),
		terms: entries.map(({ term }) => term),
		kinds: entries.map(({ kind }) => kind),
		payloads: entries.map(({ data }) => data),
	};
}

export function toEntries({ first, terms, kinds, payloads }: EntryColumns): readonly Entry[] {
	return terms.map((term, i) => ({
		index: (first + i) as Index,
		term,
		kind: kinds[i] as Entry['kind'],
		data: payloads[i] as Uint8Array,
	}));
}

/** `isSent` is true if this member is the leader and also sends messages to its peers in this iteration. */
export function toAppend({ batch, truncateFrom, entries, hardState, mark, resetTo, after }: PersistBatch, isSent: boolean): Append {
	const { first, terms, kinds, payloads } = toColumns(entries);
	return {
		kind: 'append',
		first,
		terms,
		kinds,
		payloads,
		batch,
		truncateFrom,
		term: hardState.term,
		vote: hardState.vote,
		commit: hardState.commit,
		mark: toPair(mark),
		resetTo: toPair(resetTo),
		after: after.map(toFrame),
		isSent,
	};
}

export function toFrame(envelope: Envelope): PeerFrame {
	const { to, message } = envelope;
	return [to, channelOf(message), isReplaceable(message), encodeEnvelope(envelope)];
}

function toPair(point: EntryId | null): readonly [Index, EntryId['term']] | null {
	return point === null ? null : [point.index, point.term];
}
