/**
 * Decides when the store actor commits its open LMDB transaction. In this file, "commit" always means an LMDB commit, not a Raft commit.
 *
 * Applied entries are already durable in the WAL, so a commit only makes them visible to other threads. A commit costs more than several puts, so it
 * is done only on demand. Between commits, the store actor serves single-key gets itself and sends new history records to the watch workers.
 */
import { type Term, toIndex, workerIdOf } from '../../base/brand.ts';
import type { ReadView } from '../../base/engine.ts';
import type { AppliedPoint } from '../../protocol/interfaces/store-environment.ts';
import type { AwaitStore } from '../../protocol/messages.ts';
import type { OriginalRecords } from '../../state/mvcc/compression/original-records.ts';
import { getHistory, HEADER_BYTES, keyValueSizeAt, toUncompressed } from '../../state/mvcc/history.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import { type ReadPoint, readLatestKeyValue } from '../../state/mvcc/range.ts';
import { postToAll } from '../actor.ts';
import { BatchResponses } from './batch-responses.ts';
import type { StorePorts, WorkerCounts } from './ports.ts';

export interface CommitsOptions extends WorkerCounts {
	/** True if the log archiver runs. It archives only the entries that it sees in LMDB, and cannot request a commit. */
	readonly archivesLog: boolean;
}

export interface CommitsPorts extends StorePorts {
	/** Undefined if values are not compressed. */
	readonly originals: OriginalRecords | undefined;
}

/** The store actor commits after serving this many gets, so that the API workers can serve further reads directly from LMDB. */
const GETS_PER_COMMIT_MAX = 256;
/** Size limits for one value and for the history records of one batch. Above these limits, a commit is cheaper than copying between threads. */
const GET_BYTES_MAX = 32 * 2 ** 10;
const RECORDS_BYTES_MAX = 2 ** 20;
/** Maximum number of reads waiting for entries to be applied. Reads over the limit are dropped, and time out in their API worker. */
const WAITING_MAX = 2 ** 16;
/** Under steady writes, fewer dirty pages than this wait for a later commit. A commit's fixed cost would outweigh them. */
const PERIODIC_BYTES_MIN = 768 * 2 ** 10;

export class StoreCommits {
	readonly #options: CommitsOptions;
	readonly #ports: CommitsPorts;
	#applied = toIndex(0);
	#term = 0 as Term;
	#visible = toIndex(0);
	#keyspace: ReadPoint = { revision: 0, compactRevision: -1 };
	/** The last commit reported to the watch workers. */
	#reported = { generation: -1, revision: 0, compactRevision: -1 };
	readonly #subscribers = new Set<number>();
	#waiting: AwaitStore[] = [];
	#gets = 0;
	readonly #ticksPerSecond: number;
	#ticksSinceCommit = 0;
	#idleTicks = 0;

	constructor(options: CommitsOptions, ticksPerSecond: number, ports: CommitsPorts) {
		this.#ticksPerSecond = ticksPerSecond;
		this.#options = options;
		this.#ports = ports;
	}

	newResponses(): BatchResponses {
		return new BatchResponses(this.#options.apiWorkers);
	}

	/** Called after a batch was executed or the store was opened. An urgent batch is committed immediately, and wakes every API worker. */
	applied({ index, term }: AppliedPoint, keyspace: ReadPoint, responses: BatchResponses, isUrgent: boolean): void {
		const from = this.#keyspace.revision + 1;
		const isNewTerm = term > this.#term;
		this.#applied = index;
		this.#term = term;
		this.#keyspace = keyspace;
		this.#idleTicks = 0;
		if (isUrgent || responses.needsCommit || !this.#sendRecords(from)) {
			this.#ports.environment.engine.commit();
		}
		this.#ports.originals?.reset(this.#subscribers.size === 0 ? 0 : RECORDS_BYTES_MAX);
		// API workers retry their lost proposals as soon as they see a new term.
		this.#report(responses, isUrgent || isNewTerm || responses.hasV2Events);
	}

	/** Makes all applied entries visible, then sends `responses`. */
	commit(responses: BatchResponses | null = null): void {
		const { engine } = this.#ports.environment;
		if (engine.hasUncommitted) {
			this.#ticksSinceCommit = 0;
		}
		engine.commit();
		if (responses !== null || this.#visible < this.#applied) {
			this.#report(responses ?? this.newResponses(), false);
		}
	}

	/** Commits at most once a second. Every commit rewrites the upper pages of each tree, so more frequent ones would cost disk writes. */
	tick(): void {
		this.#ticksSinceCommit += 1;
		this.#idleTicks += 1;
		const { hasUncommitted, deferredBytes = PERIODIC_BYTES_MIN } = this.#ports.environment.engine;
		const mayWait = deferredBytes < PERIODIC_BYTES_MIN && this.#idleTicks < this.#ticksPerSecond && !this.#options.archivesLog;
		if (!hasUncommitted || (this.#ticksSinceCommit >= this.#ticksPerSecond && !mayWait)) {
			this.commit();
		}
	}

	subscribe(workerId: number): void {
		if (!this.#subscribers.has(workerId)) {
			// A new subscriber is sent only future records. Commit, so that it can read the earlier records from LMDB.
			this.commit();
			this.#subscribers.add(workerId);
			this.#reportWatchers();
		}
		this.#ports.outbox.post('watch', { kind: 'subscribed' }, workerId);
	}

	unsubscribe(workerId: number): void {
		this.#subscribers.delete(workerId);
		this.#reportWatchers();
	}

	#reportWatchers(): void {
		this.#ports.outbox.post('raft', { kind: 'watchers_changed', hasWatchers: this.#subscribers.size > 0 });
	}

	request(request: AwaitStore): void {
		// A read of applied entries is served in this iteration. It is never dropped, because its API worker would conclude that the store has stalled.
		if (request.index <= this.#applied || this.#waiting.length < WAITING_MAX) {
			this.#waiting.push(request);
		}
	}

	/** Serves the waiting reads whose index has been applied. */
	serve(): void {
		const waiting = this.#waiting;
		if (waiting.length === 0) {
			return;
		}
		this.#waiting = [];
		for (const request of waiting) {
			if (request.index > this.#applied) {
				this.#waiting.push(request);
			} else {
				this.#respond(request);
			}
		}
	}

	#respond({ requestId, index, keys }: AwaitStore): void {
		const { environment, outbox } = this.#ports;
		let kvs: (Uint8Array | null)[] | null = null;
		if (index > this.#visible) {
			if (keys !== null && this.#gets + keys.length <= GETS_PER_COMMIT_MAX) {
				this.#gets += keys.length;
				kvs = environment.engine.read((view) => getAll(view, keys));
			}
			if (kvs === null) {
				this.commit();
			}
		}
		outbox.post('api', { kind: 'store_ready', requestId, revision: this.#keyspace.revision, kvs }, workerIdOf(requestId));
	}

	/** Sends the uncommitted history records to the subscribed watch workers. Returns false if the records are too large to send. */
	#sendRecords(from: number): boolean {
		const { engine, generation } = this.#ports.environment;
		const { revision, compactRevision } = this.#keyspace;
		if (this.#subscribers.size === 0 || from > revision || !engine.hasUncommitted) {
			return true;
		}
		const records = engine.read((view) => readRecords(view, from, revision, this.#ports.originals));
		if (records === null) {
			return false;
		}
		for (const workerId of this.#subscribers) {
			this.#ports.outbox.post('watch', { kind: 'changed', generation, revision, compactRevision, records }, workerId);
		}
		return true;
	}

	/**
	 * Notifies the watch workers before the API workers, so that watches lag behind a write's response by at most one message delay. A new generation is
	 * reported to the API workers first, because they must see a snapshot's users and roles before they pass on its events.
	 */
	#report(responses: BatchResponses, isUrgent: boolean): void {
		const { environment, outbox } = this.#ports;
		const { generation } = environment;
		// The engine also commits on its own when its transaction grows large.
		const isCommitted = !environment.engine.hasUncommitted;
		if (isCommitted) {
			this.#visible = this.#applied;
			this.#gets = 0;
		}
		if (isCommitted && generation === this.#reported.generation) {
			this.#reportCommit();
		}
		const progress = { upTo: this.#applied, term: this.#term, revision: this.#keyspace.revision, visible: this.#visible, isUrgent, generation };
		for (let workerId = 0; workerId < this.#options.apiWorkers; workerId++) {
			outbox.post('api', responses.toSettled(workerId, progress), workerId);
		}
		if (isCommitted) {
			this.#reportCommit();
		}
	}

	#reportCommit(): void {
		const { generation } = this.#ports.environment;
		const { revision, compactRevision } = this.#keyspace;
		const reported = this.#reported;
		if (reported.generation !== generation || reported.revision !== revision || reported.compactRevision !== compactRevision) {
			this.#reported = { generation, revision, compactRevision };
			postToAll(this.#ports.outbox, 'watch', { kind: 'changed', generation, revision, compactRevision, records: [] }, this.#options.watchWorkers);
		}
	}
}

/** Returns null if a value is too large. */
function getAll(view: ReadView, keys: readonly Uint8Array[]): (Uint8Array | null)[] | null {
	const kvs: (Uint8Array | null)[] = [];
	for (const key of keys) {
		const record = LATEST.get(view, key);
		const kv = record === null || record.tombstone ? null : readLatestKeyValue(view, record);
		if (kv !== null && kv.length > GET_BYTES_MAX) {
			return null;
		}
		kvs.push(kv);
	}
	return kvs;
}

/**
 * Returns null if the records are too large. The records of a revision are numbered consecutively from 0. They are uncompressed, because a
 * dictionary may be uncommitted too, or be deleted before a watch worker reads the records.
 */
function readRecords(view: ReadView, from: number, upTo: number, originals?: OriginalRecords): Uint8Array[][] | null {
	const revisions: Uint8Array[][] = [];
	let bytes = 0;
	for (let main = from; main <= upTo; main++) {
		const records: Uint8Array[] = [];
		for (let record = getHistory(view, main, 0); record !== null; record = getHistory(view, main, records.length)) {
			bytes += HEADER_BYTES + keyValueSizeAt(record, 0, record.length);
			if (bytes > RECORDS_BYTES_MAX) {
				return null;
			}
			records.push(toUncompressed(view, main, records.length, record, originals));
		}
		revisions.push(records);
	}
	return revisions;
}
