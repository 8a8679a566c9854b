/** Follows the source with a watch on all keys, and proposes its events as history records with their original revisions. */
import { setTimeout as delay } from 'node:timers/promises';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { isStaleLogin } from '../../clients/library/rpc-error.ts';
import { type mvccpb, etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { bigintFromLong, longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import type { NewRecord } from '../../state/mvcc/record-append.ts';
import type { Lag } from './lag.ts';
import { isCurrent } from './loader.ts';
import { type PollSchedule, pauseOf } from './poll-schedule.ts';
import { RecordBatches } from './record-batches.ts';
import type { Session } from './session.ts';
import { Diverged, isEtcdError, type SourceClient } from './source.ts';
import { type Fragment, fragmentsOf } from './watch-fragments.ts';

/** The watch cannot supply the revisions that the store lacks. */
export class NeedsSnapshot extends Error {}

/** The watch is not read while this much waits to be proposed. */
const BUFFER_BYTES_MAX = 64 * 2 ** 20;
const REVISION_CHECKS: PollSchedule = { milliseconds: 250, factor: 20, millisecondsMax: 2_000 };
/** The session ends if the store is behind the source and the watch delivers nothing for this long. */
const SILENCE_MILLISECONDS = 10_000;
const ALL_KEYS = Uint8Array.of(0);

/** Identifies an event by its revision (`main`) and its index within that revision (`sub`). */
interface Position {
	main: number;
	sub: number;
}

export class Follower {
	/** The duration of the last check, in milliseconds. It rises with the load on the source. */
	readLatency = 0;
	readonly #session: Session;
	readonly #lag: Lag;
	readonly #batches: RecordBatches;
	/** The store's revision when the watch began. */
	readonly #start: number;
	readonly #accepted: Position;
	/**
	 * The store already has revision `#start`, so the events of that revision are compared with the store instead of being applied. This set holds the
	 * keys whose last event in that revision differs from the store.
	 */
	readonly #mismatches = new Set<string>();
	#activeAt = performance.now();
	#proposing: Promise<void> | null = null;
	#isBlocked = false;
	#fail: (error: unknown) => void = () => {};

	constructor(session: Session, lag: Lag) {
		this.#session = session;
		this.#lag = lag;
		this.#start = session.local.revision;
		this.#accepted = { main: this.#start, sub: 0 };
		this.#batches = new RecordBatches(this.#start, session);
	}

	/** Ends only with an error. */
	async run(): Promise<void> {
		await this.#checkRevision();
		await new Promise((_, fail) => {
			this.#fail = fail;
			// Before 3.4.34 and 3.5.16, a watch from the next revision would silently miss a deletion if the source was compacted at exactly that revision
			// (etcd-io/etcd#18089). The watch therefore starts at a revision that the store already has.
			this.#watch(this.#session.source, this.#start, this.#session.signal).catch((error: unknown) =>
				// etcd sends up to 1,000 revisions in one response, and gRPC limits a response to 2 GiB.
				fail(isEtcdError(error, 'message larger than max') ? new NeedsSnapshot("etcd's next revisions are too large for a watch") : error),
			);
			this.#monitor().catch(fail);
		});
	}

	/**
	 * Runs `work`, during which the session's member may stop applying writes. In the meantime, a second watch on `standby` supplies the events. The
	 * first watch stays open, because a new one from an earlier revision could be overtaken by a compaction.
	 */
	async whileBlocked<Result>(standby: SourceClient | null, work: () => Promise<Result>): Promise<Result> {
		const finished = new AbortController();
		this.#isBlocked = true;
		if (standby !== null) {
			// A failure of the second watch is harmless: the first watch delivers the same events once its member resumes.
			this.#watch(standby, 0, AbortSignal.any([this.#session.signal, finished.signal])).catch(() => {});
		}
		try {
			return await work();
		} finally {
			this.#isBlocked = false;
			finished.abort();
		}
	}

	/** A `start` of 0 watches the revisions after the member's current one. */
	async #watch(source: SourceClient, start: number, signal: AbortSignal): Promise<void> {
		const { local, hashMilliseconds } = this.#session;
		const call = await source.stream('Watch/Watch', signal, true);
		const create = { key: ALL_KEYS, range_end: ALL_KEYS, start_revision: longFromNumber(start) };
		call.write(pb.WatchRequest.encode({ create_request: create }).finish());
		const position = { main: start, sub: 0 };
		for await (const response of fragmentsOf(call.messages)) {
			if (start === 0 && response.created) {
				await local.until(() => local.revision >= (response.header?.revision?.toNumber() ?? 0), hashMilliseconds, signal);
			}
			this.#receive(response, position);
			this.#proposing ??= this.#proposeAll().catch(this.#fail);
			if (this.#batches.bytes > BUFFER_BYTES_MAX) {
				await this.#proposing;
			}
			this.#activeAt = performance.now();
		}
		throw new Error('etcd ended the watch');
	}

	async #proposeAll(): Promise<void> {
		while (await this.#batches.propose()) {
			this.#activeAt = performance.now();
		}
		this.#proposing = null;
	}

	#receive(response: Fragment, position: Position): void {
		const compacted = response.compact_revision.toNumber();
		if (compacted > 0) {
			// If the other watch has supplied the compacted revisions, a new watch is enough.
			const isSupplied = compacted <= this.#accepted.main && this.#accepted.main > this.#start;
			throw new (isSupplied ? Error : NeedsSnapshot)(`etcd has compacted its history up to revision ${compacted}`);
		}
		if (response.canceled) {
			throw new Error(
				`etcd canceled the watch${isStaleLogin(response.cancel_reason) ? ', because the login has expired' : `: ${response.cancel_reason}`}`,
			);
		}
		for (const event of response.events) {
			this.#add(event, position);
		}
		if (!response.fragment) {
			this.#checkOverlap();
			// The other watch may be ahead, and in the middle of a revision.
			if (position.main === this.#accepted.main) {
				this.#batches.complete();
			}
		}
	}

	#add({ type, kv: given }: mvccpb.Event.$Properties, position: Position): void {
		const main = given?.mod_revision?.toNumber() ?? 0;
		const tombstone = Boolean(type);
		const kv = {
			key: given?.key ?? EMPTY_BYTES,
			createRevision: tombstone ? 0 : (given?.create_revision?.toNumber() ?? 0),
			modRevision: tombstone ? 0 : main,
			version: tombstone ? 0 : (given?.version?.toNumber() ?? 0),
			value: given?.value ?? EMPTY_BYTES,
			lease: tombstone ? 0n : bigintFromLong(given?.lease ?? longFromNumber(0)),
		};
		if (main === this.#start && this.#accepted.main === this.#start) {
			this.#compare({ main, sub: 0, tombstone, kv });
			return;
		}
		this.#checkOverlap();
		const accepted = this.#accepted;
		if (main < position.main || main > accepted.main + 1 || kv.key.length === 0) {
			throw new NeedsSnapshot(`etcd's watch went from revision ${position.main} to ${main}`);
		}
		const sub = main === position.main ? position.sub + 1 : 0;
		position.main = main;
		position.sub = sub;
		if (main > accepted.main || (main === accepted.main && sub > accepted.sub)) {
			accepted.main = main;
			accepted.sub = sub;
			this.#batches.add({ main, sub, tombstone, kv });
		}
	}

	#compare(record: NewRecord): void {
		const isEqual = isCurrent(this.#session, record);
		this.#mismatches[isEqual ? 'delete' : 'add'](Buffer.from(record.kv.key).toString('latin1'));
	}

	#checkOverlap(): void {
		if (this.#mismatches.size > 0) {
			throw new Diverged(`etcd's revision ${this.#start} differs from the one in this store: was etcd restored from a backup?`);
		}
	}

	async #monitor(): Promise<void> {
		for (;;) {
			await delay(pauseOf(REVISION_CHECKS, 0, this.readLatency), undefined, { signal: this.#session.signal });
			if (!this.#isBlocked) {
				await this.#checkRevision();
			}
			if (this.#lag.revisions === 0 || this.#isBlocked) {
				this.#activeAt = performance.now();
			} else if (performance.now() - this.#activeAt > SILENCE_MILLISECONDS) {
				const isHopeless = this.#lag.countSilence(this.#session.local.revision);
				throw new (isHopeless ? NeedsSnapshot : Error)(`etcd's watch has delivered nothing for ${SILENCE_MILLISECONDS} ms`);
			}
		}
	}

	async #checkRevision(): Promise<void> {
		const { local, source } = this.#session;
		const copied = local.revision;
		const began = performance.now();
		const { revision } = await source.head();
		this.readLatency = performance.now() - began;
		if (revision < copied) {
			throw new Diverged(`etcd is at revision ${revision}, but this store already has revision ${copied}: was etcd restored from a backup?`);
		}
		this.#lag.observe({ source: revision, store: local.revision }, performance.now());
	}
}
