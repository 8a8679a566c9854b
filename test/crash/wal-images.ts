/**
 * Simulates crashes of a log with a WAL on an in-memory disk. Each run ends in a power failure or a kill between any two disk changes, including
 * during recovery and during the background fsync of a large batch. Some runs end in a clean shutdown instead.
 *
 * After each run, the log must hold what it reported as durable, with or without the batch in progress. After a clean shutdown and one flipped bit in
 * a segment, it must hold the same data or refuse to open. The simulation is pure and seeded. As controls, wal-images.test.ts also runs it with
 * a bug from planted.ts, or without waiting for the fsync to complete.
 */
import { crc32 } from 'node:zlib';
import { must } from '../../src/base/assert.ts';
import type { Index } from '../../src/base/brand.ts';
import type { Engine, PinnedView, ReadView, WriteView } from '../../src/base/engine.ts';
import { FatalError } from '../../src/base/exit-codes.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { EngineLogStore } from '../../src/storage/wal/engine-log-store.ts';
import { LOG_TREE_NAMES } from '../../src/storage/wal/layout.ts';
import type { LogBatch, LogStore } from '../../src/storage/wal/log-store.ts';
import { BlockWriter } from '../../src/storage/wal/segments/block-writer.ts';
import type { SegmentFiles } from '../../src/storage/wal/segments/segment-files.ts';
import { WalLogStore } from '../../src/storage/wal/segments/wal-log-store.ts';
import { batch, texts } from '../support/storage/log-fixtures.ts';
import { SMALL_WAL } from '../support/storage/log-media.ts';
import { MemoryEngine } from '../support/storage/memory-engine.ts';
import { WalDisk } from '../support/storage/wal-disk.ts';

const FLIPS = 6;
/** Blocks of one or several sectors. The largest is longer than a segment. */
const BLOCK_BYTES = [512, 1_024, 4_096];

/** Thrown to simulate that the machine stops. It is not an error of the log. */
class PowerCut extends Error {}

interface PersistentState {
	readonly engine: MemoryEngine;
	readonly disk: WalDisk;
}

export interface CrashRunsOutcome {
	readonly runs: number;
	/** One line for each violation. */
	readonly violations: readonly string[];
	readonly migrations: number;
	readonly records: number;
	/** Number of flipped bits that were rejected, and that were harmless. */
	readonly flips: { readonly refused: number; readonly harmless: number };
	/** Number of runs that ended during a batch, and lost all or part of it. */
	readonly batchesLost: number;
	/** Counts the background fsyncs, and those that a crash interrupted, by whether the batch survived. */
	readonly background: { readonly fsyncs: number; readonly kept: number; readonly lost: number };
}

/** Returns the complete state of a log as text. */
export function describeLog(log: LogStore): string {
	const contents = log.contents();
	const { before, last } = contents;
	const entries = last > before.index ? texts(log.read((before.index + 1) as Index, (last + 1) as Index, Number.MAX_SAFE_INTEGER)) : [];
	return JSON.stringify([contents, entries]);
}

/** If `acksEarly` is true, every write is treated as durable at once, even if the log reports that its fsync is pending. */
export function simulateCrashes(seed: number, runs: number, acksEarly = false): CrashRunsOutcome {
	const machine = new Machine(seed, acksEarly);
	for (let run = 0; run < runs; run++) {
		machine.runOnce(run);
	}
	return { runs, ...machine.outcome };
}

/** For the controls. Returns the first violation, or null if there is none in the given number of runs. */
export function findViolation(seed: number, runs: number, acksEarly = false): string | null {
	const machine = new Machine(seed, acksEarly);
	const { violations } = machine.outcome;
	for (let run = 0; run < runs && violations.length === 0; run++) {
		machine.runOnce(run);
	}
	return violations[0] ?? null;
}

class Machine {
	readonly #random: SeededRandom;
	readonly #acksEarly: boolean;
	#persistent: PersistentState = { engine: new MemoryEngine(LOG_TREE_NAMES), disk: new WalDisk() };
	/** Reference logs without a WAL or crashes: the state before the write in progress, and after each of its batches. */
	#shadows: MemoryEngine[] = [new MemoryEngine(LOG_TREE_NAMES)];
	#changesLeft = 0;
	#text = 0;
	/** True if the previous run ended during a background fsync. */
	#wasFsyncing = false;
	readonly outcome = {
		violations: [] as string[],
		migrations: 0,
		records: 0,
		batchesLost: 0,
		flips: { refused: 0, harmless: 0 },
		background: { fsyncs: 0, kept: 0, lost: 0 },
	};

	constructor(seed: number, acksEarly: boolean) {
		this.#random = new SeededRandom(seed);
		this.#acksEarly = acksEarly;
	}

	runOnce(run: number): void {
		const random = this.#random;
		const { disk } = this.#persistent;
		const engine = new CrashingEngine(this.#persistent.engine, () => this.#change());
		disk.before = () => this.#change();
		this.#changesLeft = random.below(8) === 0 ? random.below(4) : random.below(150);
		try {
			const options = { ...SMALL_WAL, fullSegmentsLeft: random.below(3) };
			const files = inWholeBlocks(disk, must(BLOCK_BYTES[random.below(BLOCK_BYTES.length)], 'a block size'));
			const log = new WalLogStore(options, { files, engineLog: new EngineLogStore(engine, crc32), checksum: crc32 });
			this.#check(log);
			this.#wasFsyncing = false;
			this.#work(log, disk);
			for (let flip = 0; flip < FLIPS; flip++) {
				this.#flip(run, disk);
			}
		} catch (error) {
			if (!(error instanceof PowerCut)) {
				this.outcome.violations.push(`run ${run}: ${String(error)}`);
				this.#reset();
				return;
			}
		}
		this.outcome.migrations += engine.writes;
		this.outcome.records += disk.writes;
		this.#wasFsyncing = disk.isFsyncing;
		this.#persistent = { engine: this.#persistent.engine.fork(), disk: random.below(3) === 0 ? disk.afterKill() : disk.afterPowerCut(random) };
	}

	/** The log was closed cleanly, so any difference from what was written is corruption, and not the result of a crash. */
	#flip(run: number, disk: WalDisk): void {
		const random = this.#random;
		const flipped = disk.afterKill();
		const { id, bytes } = must(flipped.list()[random.below(flipped.list().length)], 'the WAL has no segment');
		const at = random.below(bytes);
		const segmentBytes = flipped.segment(id).bytes;
		segmentBytes[at] = (segmentBytes[at] as number) ^ (1 << random.below(8));
		try {
			const engineLog = new EngineLogStore(this.#persistent.engine.fork(), crc32);
			const log = new WalLogStore(SMALL_WAL, { files: flipped, engineLog, checksum: crc32 });
			if (describeLog(log) !== describeLog(new EngineLogStore(must(this.#shadows.at(-1), 'a shadow'), crc32))) {
				this.outcome.violations.push(`run ${run}: the log contents changed after byte ${at} of segment ${id} was flipped`);
			}
			this.outcome.flips.harmless++;
		} catch (error) {
			if (!(error instanceof FatalError && error.reason === 'log_damaged')) {
				throw error;
			}
			this.outcome.flips.refused++;
		}
	}

	/** Starts over with an empty log, because a broken one is useless for the next run. */
	#reset(): void {
		this.#persistent = { engine: new MemoryEngine(LOG_TREE_NAMES), disk: new WalDisk() };
		this.#shadows = [new MemoryEngine(LOG_TREE_NAMES)];
	}

	#change(): void {
		this.#changesLeft--;
		if (this.#changesLeft < 0) {
			throw new PowerCut();
		}
	}

	#check(log: LogStore): void {
		const found = describeLog(log);
		const known = this.#shadows.map((shadow) => describeLog(new EngineLogStore(shadow, crc32)));
		const at = known.lastIndexOf(found);
		if (at < 0) {
			throw new Error(`found ${found}\n  expected ${known.join('\n      or ')}`);
		}
		const isWhole = at === known.length - 1;
		this.outcome.batchesLost += isWhole ? 0 : 1;
		if (this.#wasFsyncing) {
			this.outcome.background[isWhole ? 'kept' : 'lost']++;
		}
		this.#shadows = [this.#shadows[at] as MemoryEngine];
	}

	#work(log: WalLogStore, disk: WalDisk): void {
		const random = this.#random;
		for (;;) {
			const choice = random.below(20);
			const { before, hardState } = log.contents();
			if (disk.isFsyncing && (choice < 12 || choice >= 18)) {
				// No write can start until the fsync ends. Sometimes it takes long enough for all full segments to be migrated.
				if (random.below(4) === 0) {
					disk.completeFsync();
				}
			} else if (choice < 12) {
				const batches = this.#batches(log);
				this.#write(
					batches.map((each) => (shadow) => shadow.append([each])),
					() => log.append(batches, choice % 3 === 0 ? undefined : () => this.#markDurable()),
					log,
				);
			} else if (choice < 15) {
				log.maybeMaintain();
			} else if (choice < 18) {
				log.sweep(1 + random.below(6));
			} else if (choice === 18) {
				const upTo = (before.index + random.below(hardState.commit - before.index + 1)) as Index;
				const compact = (): true => {
					log.compact(upTo);
					return true;
				};
				this.#write([(shadow) => shadow.compact(upTo)], compact, log);
			} else if (random.below(10) === 0) {
				log.close();
				return;
			}
		}
	}

	/** Applies `steps` to the reference logs, and then calls `write`, which returns true if its changes are already durable. */
	#write(steps: readonly ((shadow: LogStore) => void)[], write: () => boolean, log: LogStore): void {
		for (const step of steps) {
			const next = (this.#shadows.at(-1) as MemoryEngine).fork();
			step(new EngineLogStore(next, crc32));
			this.#shadows.push(next);
		}
		const isDurable = write();
		this.outcome.background.fsyncs += isDurable ? 0 : 1;
		if (isDurable || this.#acksEarly) {
			this.#markDurable();
		}
		if (isDurable && this.#random.below(20) === 0) {
			this.#check(log);
		}
	}

	/** Called when the log reports durability. From now on, only the newest reference state may be found. */
	#markDurable(): void {
		this.#shadows = this.#shadows.slice(-1);
	}

	#batches(log: LogStore): LogBatch[] {
		const random = this.#random;
		const contents = log.contents();
		let { last } = contents;
		let { term, vote, commit } = contents.hardState;
		return Array.from({ length: 1 + random.below(3) }, () => {
			const rises = random.below(4) === 0 || term === 0;
			term = (term + (rises ? 1 : 0)) as typeof term;
			vote = (rises ? random.below(3) : vote) as typeof vote;
			const label = `${this.#text++} ${'x'.repeat(random.below(random.below(6) === 0 ? 900 : 60))} `;
			if (random.below(25) === 0) {
				const committed = commit;
				last = (commit + 1 + random.below(3)) as Index;
				commit = last;
				return batch({ resetTo: { index: last, term }, term, vote, commit: committed });
			}
			const back = rises && random.below(2) === 0 ? random.below(last - commit + 1) : 0;
			const first = last - back + 1;
			const count = random.below(4);
			last = (first - 1 + count) as Index;
			commit = (commit + random.below(last - commit + 1)) as Index;
			const mark = random.below(15) === 0 ? { mark: { index: (last + 5) as Index, term } } : {};
			return batch({ first, terms: new Array(count).fill(term), label, term, vote, commit, ...(back > 0 ? { truncateFrom: first } : {}), ...mark });
		});
	}
}

/** Extends the writes to whole blocks, as WalFiles does. A power failure can then also tear the rewritten bytes and the padding. */
function inWholeBlocks(disk: WalDisk, blockBytes: number): SegmentFiles {
	const writer = new BlockWriter(blockBytes, disk);
	return {
		list: () => disk.list(),
		prepare: (bytes) => disk.prepare(bytes),
		fill: (bytesMax) => disk.fill(bytesMax),
		write: (id, at, bytes) => writer.write({ id, bytes: disk.segment(id).bytes.length }, at, bytes),
		fsync: (id) => disk.fsync(id),
		fsyncInBackground: (id, done) => disk.fsyncInBackground(id, done),
		read: (id, at, into) => disk.read(id, at, into),
		close: () => disk.close(),
	};
}

/** An engine whose writes count as disk changes, so that a power failure can occur before each. Every write is durable. */
class CrashingEngine implements Engine {
	readonly #inner: MemoryEngine;
	readonly #change: () => void;
	writes = 0;

	constructor(inner: MemoryEngine, change: () => void) {
		this.#inner = inner;
		this.#change = change;
	}

	read<T>(work: (view: ReadView) => T): T {
		return this.#inner.read(work);
	}

	pin(): PinnedView {
		return this.#inner.pin();
	}

	write<T>(work: (view: WriteView) => T): T {
		this.#change();
		this.writes++;
		return this.#inner.write(work);
	}

	close(): void {}
}
