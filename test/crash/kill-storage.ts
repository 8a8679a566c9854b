/**
 * A child process with only the log and store actors, for which it plays the role of Raft. It appends, applies durable entries, checkpoints,
 * compacts, and occasionally installs a snapshot that is ahead of the log (a "jump"). It prints `ready INDEX STATE` after replaying its log, and then
 * each index that it would acknowledge.
 *
 * Usage: kill-storage.ts DIRECTORY SEED ENTRIES-SEED. kill-storage.test.ts kills it repeatedly. As a control, CONTROL=early_ack makes it acknowledge
 * entries before the WAL has fsynced them.
 */

import { mkdirSync, writeSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import path from 'node:path';
import { performance } from 'node:perf_hooks';
import { crc32 } from 'node:zlib';
import { LogActor } from '../../src/actors/log/log-actor.ts';
import { StoreActor } from '../../src/actors/store/store-actor.ts';
import { must } from '../../src/base/assert.ts';
import { type Index, NO_MEMBER, type Slot, type Term } from '../../src/base/brand.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { STORE_TREE_NAMES } from '../../src/base/store-trees.ts';
import { SILENT } from '../../src/protocol/interfaces/logger.ts';
import type { Append, EntryColumns, LogOpened, StoreOpened } from '../../src/protocol/messages.ts';
import type { AnyMessage } from '../../src/protocol/routes.ts';
import { openLmdbEngine } from '../../src/storage/lmdb/engine.ts';
import { openDaemonStore } from '../../src/storage/store/daemon-store.ts';
import type { StoreDirectory } from '../../src/storage/store/directory.ts';
import { writeSnapshot } from '../../src/storage/store/snapshot-writer.ts';
import { EngineLogStore } from '../../src/storage/wal/engine-log-store.ts';
import { WalFiles } from '../../src/storage/wal/files/files.ts';
import { checkLogFile } from '../../src/storage/wal/files/log-check.ts';
import { LOG_TREE_NAMES } from '../../src/storage/wal/layout.ts';
import { reconcile } from '../../src/storage/wal/reconcile.ts';
import { WalLogStore } from '../../src/storage/wal/segments/wal-log-store.ts';
import { STORE_DEFAULTS } from '../support/fakes/actor-defaults.ts';
import { CountedSlice } from '../support/fakes/counted-slice.ts';
import { STOPPED_CLOCK } from '../support/fakes/idle-ports.ts';
import { NO_MAINTENANCE } from '../support/fakes/no-maintenance.ts';
import { describeStore, entriesOf, Replay, SELF_ID, TERM } from './storage-replay.ts';

const [directory, seed, entriesSeed] = [must(process.argv[2], 'DIRECTORY'), Number(process.argv[3]), Number(process.argv[4])];
/** The clock runs this many times faster, so that checkpoints come sooner. */
const CLOCK_SPEED = 25;
const KEPT = 300;
const ITERATIONS_PER_JUMP = Number(process.env['TURNS_A_JUMP'] ?? 150);
const WAIT_MS = 2;
const FETCH_BYTES = 2 ** 20;
const SMALL_SEGMENTS = {
	salt: 77,
	firstSegmentBytes: 2 ** 16,
	segmentBytes: 2 ** 17,
	prepareAtBytes: 2 ** 14,
	recordBytesMax: 2 ** 15,
	sliceAtEntries: 20,
	sliceAtBytes: 2 ** 12,
	fullSegmentsLeft: 1,
};

const random = new SeededRandom(seed);
const none: EntryColumns = { first: 1 as Index, terms: [], kinds: [], payloads: [] };
const executor = { run: (work: () => void) => void setImmediate(() => driver.step(work)) };

class StorageDriver {
	readonly #logStore: WalLogStore;
	readonly #environment: StoreDirectory;
	readonly #log: LogActor;
	readonly #store: StoreActor;
	#opened: { log: LogOpened | null; store: StoreOpened | null } = { log: null, store: null };
	#batch = 0;
	#last = 0;
	#applied = 0;
	#commit = 0;
	/** Callbacks for the appends that are not durable yet, by batch. */
	readonly #pending = new Map<number, () => void>();
	/** True while a snapshot is being installed. Nothing else is appended meanwhile. */
	#isJumping = false;
	#replayTo = 0;
	#iterations = 0;
	#jumpAt = ITERATIONS_PER_JUMP;

	constructor() {
		mkdirSync(directory, { recursive: true });
		this.#logStore = openLog();
		const { last, hardState } = this.#logStore.contents();
		const isLogEmpty = last === 0 && hardState.term === 0;
		// Cover both modes: that of API workers on the store's thread, and that of workers on other threads.
		const defersCommits = seed % 2 === 0;
		const ports = { executor, now: () => CLOCK_SPEED * performance.now(), logger: SILENT };
		this.#environment = openDaemonStore(directory, isLogEmpty, ports, { defersCommits });
		const outbox = { post: (to: string, message: AnyMessage) => to === 'raft' && void this.#inbox.push(message) };
		this.#log = new LogActor(
			{ sweepRecordsMax: 50, backgroundFsync: { entriesMin: 20, bytesMin: 2 ** 12 } },
			{ outbox: outbox as never, store: this.#logStore, logger: SILENT, clock: STOPPED_CLOCK },
		);
		this.#store = new StoreActor(
			{
				...STORE_DEFAULTS,
				selfId: SELF_ID,
				boot: 2,
				apiWorkers: 1,
				watchWorkers: 1,
				tickMilliseconds: 100,
				electionTicks: 10,
				maintenance: NO_MAINTENANCE,
			},
			{
				outbox: outbox as never,
				environment: this.#environment,
				defragmenter: this.#environment,
				executor,
				background: executor,
				slice: new CountedSlice(100),
				logger: SILENT,
				clock: STOPPED_CLOCK,
			},
		);
	}

	readonly #inbox: AnyMessage[] = [];

	start(): void {
		this.#log.start();
		this.#store.start();
		this.step(() => {});
	}

	/** Runs one iteration: the work, and then all messages that result from it. */
	step(work: () => void): void {
		work();
		this.#endIteration();
		for (let message = this.#inbox.shift(); message !== undefined; message = this.#inbox.shift()) {
			this.#receive(message);
			this.#endIteration();
		}
	}

	#endIteration(): void {
		this.#log.endIteration();
		this.#store.endIteration();
		this.#logStore.maybeMaintain();
	}

	#receive(message: AnyMessage): void {
		switch (message.kind) {
			case 'log_opened':
				this.#opened.log = message;
				break;
			case 'store_opened':
				this.#opened.store = message;
				this.#boot(must(this.#opened.log, 'the store opened before the log'), message);
				break;
			case 'persisted':
				this.#pending.get(message.batch)?.();
				this.#pending.delete(message.batch);
				break;
			case 'fetched':
				this.#store.receive({ ...message, kind: 'apply', synced: this.#replayTo as Index });
				break;
			case 'applied':
				this.#onApplied(message.upTo);
				break;
			case 'checkpointed':
				if (!this.#isJumping && message.index > KEPT && random.below(3) === 0) {
					this.#log.receive({ kind: 'compact', upTo: (message.index - random.below(KEPT)) as Index });
				}
				break;
			case 'restored':
				this.#reset(message.index, () => this.#endJump(message.index));
				break;
			default:
				break;
		}
	}

	#boot(log: LogOpened, store: StoreOpened): void {
		this.#commit = log.commit;
		const found = reconcile(log, store);
		if (found.kind === 'reset') {
			this.#log.receive({ ...this.#append(none), batch: 0, resetTo: [found.to.index, found.to.term] });
			this.#last = found.to.index;
			this.#applied = found.to.index;
			this.#replayed();
			return;
		}
		this.#applied = found.applied.index;
		this.#last = found.log.last;
		this.#replayTo = found.log.last;
		if (log.mark !== null) {
			this.#post({ ...this.#append(none), mark: [0 as Index, 0 as Term] });
		}
		this.#replayMore();
	}

	/** As the only member, this process treats every entry in its log as committed. */
	#replayMore(): void {
		if (this.#applied === this.#replayTo) {
			this.#replayed();
			return;
		}
		const lo = (this.#applied + 1) as Index;
		this.#log.receive({ kind: 'fetch', member: NO_MEMBER, lo, hi: (this.#replayTo + 1) as Index, bytesMax: FETCH_BYTES });
	}

	#replayed(): void {
		// Save the compile cache for the next process. Node itself saves it only on a clean exit.
		flushCompileCache();
		writeSync(1, `ready ${this.#applied} ${this.#environment.engine.read(describeStore)}\n`);
		this.#replayTo = 0;
		setImmediate(() => this.#work());
	}

	#onApplied(upTo: Index): void {
		this.#applied = upTo;
		if (this.#replayTo > 0) {
			this.#replayMore();
		} else {
			writeSync(1, `${upTo}\n`);
		}
	}

	#work(): void {
		this.step(() => {
			this.#iterations++;
			this.#log.tick();
			this.#store.tick();
			if (this.#isJumping) {
				return;
			}
			if (this.#iterations >= this.#jumpAt) {
				// Appends may still be waiting for their fsync. Let them finish first, and append nothing more meanwhile.
				if (this.#applied === this.#last) {
					this.#jumpAt = this.#iterations + ITERATIONS_PER_JUMP;
					void this.#jump(this.#last + 1 + random.below(200));
				}
				return;
			}
			for (let appends = 1 + random.below(3); appends > 0; appends--) {
				const entries = entriesOf(entriesSeed, this.#last + 1, 1 + random.below(30));
				this.#last += entries.payloads.length;
				const synced = this.#last as Index;
				this.#post(this.#append(entries), () => this.#store.receive({ kind: 'apply', ...entries, synced }));
				if (process.env['CONTROL'] === 'early_ack') {
					writeSync(1, `${this.#last}\n`);
				}
			}
		});
		if (this.#isJumping) {
			setTimeout(() => this.#work(), WAIT_MS);
		} else {
			setImmediate(() => this.#work());
		}
	}

	/** Builds a snapshot of the state at the future entry `to`, and installs it as if a leader had sent it. */
	async #jump(to: number): Promise<void> {
		this.#isJumping = true;
		const replay = new Replay(entriesSeed);
		replay.advance(to);
		const point = { index: to as Index, term: TERM };
		const file = path.join(directory, 'spool', `jump-${to}-${this.#iterations}.spool`);
		await writeSnapshot(file, replay.engine.pin(), { point, trees: STORE_TREE_NAMES });
		this.step(() => {
			this.#post({ ...this.#append(none), mark: [point.index, point.term] }, () => {
				this.#store.receive({ kind: 'restore', ...point, path: file });
			});
		});
	}

	#reset(index: Index, done: () => void): void {
		this.#post({ ...this.#append(none), resetTo: [index, TERM] }, done);
	}

	#endJump(index: Index): void {
		this.#last = index;
		this.#applied = index;
		this.#isJumping = false;
		writeSync(1, `${index}\n`);
	}

	#append(entries: EntryColumns): Append {
		// Durable entries count as committed. The commit index is sent with the next append.
		this.#commit = Math.max(this.#commit, this.#applied);
		const commit = this.#commit as Index;
		const now = { term: TERM, vote: 1 as Slot, commit, truncateFrom: null, mark: null, resetTo: null, after: [], isSent: false };
		const first = entries.payloads.length === 0 ? ((this.#last + 1) as Index) : entries.first;
		return { kind: 'append', batch: 0, ...now, ...entries, first };
	}

	#post(append: Append, durable: () => void = () => {}): void {
		this.#batch++;
		this.#pending.set(this.#batch, durable);
		this.#log.receive({ ...append, batch: this.#batch });
	}
}

function openLog(): WalLogStore {
	const logDirectory = path.join(directory, 'log');
	checkLogFile(logDirectory);
	const engine = openLmdbEngine({ path: logDirectory, trees: LOG_TREE_NAMES, mode: 'synced', mapBytes: 2 ** 30 });
	const files = new WalFiles(path.join(directory, 'journal'), executor);
	return new WalLogStore(SMALL_SEGMENTS, { files, engineLog: new EngineLogStore(engine, crc32), checksum: crc32 });
}

const driver: StorageDriver = new StorageDriver();
driver.start();
