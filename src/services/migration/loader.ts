/**
 * Brings the store up to a snapshot of the source. Only the records after the store's revision are proposed, so the same procedure fills an empty
 * store, resumes an interrupted load, and closes the gap after the source has compacted revisions that the store lacks.
 */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { concatBytes, copyBytes, EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import { partitionPoint } from '../../base/partition-point.ts';
import { encodeRecord } from '../../state/migration/history-copy.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import { readLatestKeyValue } from '../../state/mvcc/range.ts';
import type { NewRecord } from '../../state/mvcc/record-append.ts';
import { encodeKeyValue } from '../../state/mvcc/stored-key-value.ts';
import { ETCD_META } from '../../storage/etcd/bbolt/etcd-schema.ts';
import type { BboltFileReader } from '../../storage/etcd/bbolt/file-reader.ts';
import { find } from '../../storage/etcd/import.ts';
import { toBumpedRevision, toCompactRevision, toLease, toRecord } from '../../storage/etcd/records.ts';
import { copyAuthOf } from './access.ts';
import { proposeLeases } from './leases.ts';
import { RecordBatches, STEP_BYTES } from './record-batches.ts';
import { type Session, updateReport } from './session.ts';
import { withSnapshot } from './snapshot.ts';
import { Diverged } from './source.ts';

/** The revisions of the snapshot's records that the store must already have, in order. */
interface Kept {
	readonly mains: number[];
	readonly subs: number[];
}

interface Survey {
	readonly newest: number;
	readonly bumpRevision: number;
	readonly kept: Kept;
}

const RECORDS_PER_ITERATION = 500;

export function loadSnapshot(session: Session): Promise<void> {
	return withSnapshot(session, (reader) => load(session, reader), true);
}

/** Returns the revision of the last empty record that --bump-revision has left in the source, or 0. etcd compacts the earlier ones. */
export function findBumpRevision(session: Session): Promise<number> {
	return withSnapshot(session, async (reader) => (await survey(session, reader, false)).bumpRevision);
}

async function load(session: Session, reader: BboltFileReader): Promise<void> {
	const { local, logger, step } = session;
	const from = local.revision;
	const finished = toCompactRevision(find(reader, 'meta', ETCD_META.finishedCompact));
	const compactRevision = Math.max(finished, toCompactRevision(find(reader, 'meta', ETCD_META.scheduledCompact)));
	const { newest, bumpRevision, kept } = await survey(session, reader, finished >= from);
	const revision = Math.max(1, newest, compactRevision);
	if (revision < from) {
		throw new Diverged(`etcd is at revision ${revision}, but this store already has revision ${from}: was etcd restored from a backup?`);
	}
	logger.log('info', "migration: loading etcd's snapshot", { 'from-revision': from, revision, bytes: reader.bytes });
	await step({ kind: 'load', revision, compactRevision });
	await updateReport(session, { obstacles: [], bumpRevision });
	// Users come first, so that no key is ever readable without a login.
	await copyAuthOf(session, reader);
	const granted = [...reader.entries('lease')].map((entry) => toLease(entry));
	await proposeLeases(session, { granted, removed: [], revision: from });
	await forgetMissing(session, kept, compactRevision > from);
	const batches = new RecordBatches(from, session);
	for await (const record of recordsOf(session, reader)) {
		if (typeof record !== 'number' && record.main > from) {
			batches.add(record);
			while (batches.bytes >= STEP_BYTES && (await batches.propose())) {}
		}
	}
	batches.complete();
	while (await batches.propose()) {}
	await step({ kind: 'loaded', revision, compactRevision });
}

/** Yields the snapshot's history records. For an empty record from --bump-revision, yields only its revision. */
async function* recordsOf({ signal }: Session, reader: BboltFileReader): AsyncGenerator<NewRecord | number> {
	let previous: NewRecord | null = null;
	let count = 0;
	for (const entry of reader.entries('key')) {
		const bumped = toBumpedRevision(entry);
		previous = bumped === null ? toRecord(entry, previous) : previous;
		yield bumped ?? previous ?? 0;
		if (++count % RECORDS_PER_ITERATION === 0) {
			await nextIteration(undefined, { signal });
		}
	}
}

/** If the source has finished a compaction at or after the store's revision, each older record that it kept must be a current value of the store. */
async function survey(session: Session, reader: BboltFileReader, isCompacted: boolean): Promise<Survey> {
	const from = session.local.revision;
	const kept: Kept = { mains: [], subs: [] };
	let newest = 0;
	let bumpRevision = 0;
	for await (const record of recordsOf(session, reader)) {
		newest = Math.max(newest, typeof record === 'number' ? record : record.main);
		if (typeof record === 'number') {
			bumpRevision = record;
		} else if (record.main <= from) {
			if (isCompacted && !record.tombstone && !isCurrent(session, record)) {
				throw new Diverged(`etcd's revision ${record.main} differs from the one in this store: was etcd restored from a backup?`);
			}
			kept.mains.push(record.main);
			kept.subs.push(record.sub);
		}
	}
	return { newest, bumpRevision, kept };
}

/** True if the record matches the current state of its key in the store. */
export function isCurrent({ local }: Session, { tombstone, kv }: NewRecord): boolean {
	return local.read((view) => {
		const latest = LATEST.get(view, kv.key);
		return latest === null || latest.tombstone ? tombstone : !tombstone && equalBytes(readLatestKeyValue(view, latest), encodeKeyValue(kv));
	});
}

/** Deletes the keys whose current version the snapshot lacks. The source has since changed or deleted them, and then compacted that version. */
async function forgetMissing({ local, step, signal }: Session, { mains, subs }: Kept, hasGap: boolean): Promise<void> {
	const isKept = (main: number, sub: number): boolean => {
		const at = partitionPoint(0, mains.length, (i) => (mains[i] ?? 0) < main || (mains[i] === main && (subs[i] ?? 0) < sub));
		return mains[at] === main && subs[at] === sub;
	};
	for (let lo: Uint8Array | null = EMPTY_BYTES; lo !== null;) {
		const range = { lo, hi: null, single: false };
		const tombstones: Uint8Array[] = [];
		let count = 0;
		let bytes = 0;
		lo = null;
		local.read((view) =>
			LATEST.scan(view, range, (key, { main, sub, tombstone }) => {
				if (!tombstone && !isKept(main, sub)) {
					const kv = { key, createRevision: 0, modRevision: 0, version: 0, value: EMPTY_BYTES, lease: 0n };
					tombstones.push(encodeRecord({ main, sub, tombstone: true, kv }));
					bytes += key.length;
				}
				lo = ++count < RECORDS_PER_ITERATION && bytes < STEP_BYTES ? null : concatBytes([copyBytes(key), Uint8Array.of(0)]);
				return lo === null;
			}),
		);
		if (tombstones.length > 0 && !hasGap) {
			throw new Diverged('etcd lacks revisions that this store has: was etcd restored from a backup?');
		}
		await (tombstones.length > 0 ? step({ kind: 'forget' }, concatBytes(tombstones)) : nextIteration(undefined, { signal }));
	}
}
