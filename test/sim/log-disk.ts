/**
 * The simulated disk under a member's log, which outlives the member's processes. The writes of a round (see thread.ts) take effect when the round is
 * released. A crash before that keeps a random prefix of its steps, and a power failure also tears data that was not fsynced. A background fsync
 * takes time while the thread continues, and its data counts as durable only when it completes. The disk can be slow, stall, fail an fsync, fill up,
 * return a corrupt record or lose all its files.
 */
import { must } from '../../src/base/assert.ts';
import type { Engine, WriteView } from '../../src/base/engine.ts';
import { FatalError } from '../../src/base/exit-codes.ts';
import type { LogContents } from '../../src/storage/wal/log-store.ts';
import type { SegmentFiles } from '../../src/storage/wal/segments/segment-files.ts';
import type { Dice } from './dice.ts';
import { HookedEngine } from './hooked-engine.ts';
import { LogImage, type Step, WatchedFiles } from './log-image.ts';
import type { Mailbox } from './mailbox.ts';
import type { DiskPlan } from './plan.ts';
import type { SimThread } from './thread.ts';
import { SECOND, type Timeline } from './timeline.ts';

export interface DiskCounts {
	fsyncs: number;
	/** Background fsyncs, and those of them that a crash interrupted. */
	backgroundFsyncs: number;
	interruptedFsyncs: number;
	failedFsyncs: number;
	fullDisks: number;
	slowDisks: number;
	stalls: number;
	/** Power failures that hit a write that was not fsynced. */
	tornWrites: number;
	/** Steps of a round that were lost in a crash. */
	lostSteps: number;
}

/** The disk operations of one round. */
interface Batch {
	readonly round: number;
	readonly steps: Step[];
	/**
	 * The contents that the log reports once the last fsync among these steps is done. Null if there was no fsync, or if the contents still wait for a
	 * background fsync.
	 */
	contents: LogContents | null;
}

interface BackgroundFsync {
	/** The contents of the log once the fsync is done. */
	readonly contents: LogContents;
	/** True once the round that requested the fsync is released. */
	hasStarted: boolean;
}

/** A process's handles to the disk. */
export interface OpenDisk {
	readonly engine: Engine;
	readonly files: SegmentFiles;
}

const EMPTY_LOG: LogContents = {
	hardState: { term: 0 as never, vote: 0 as never, commit: 0 as never },
	before: { index: 0 as never, term: 0 as never },
	last: 0 as never,
	terms: [],
	mark: null,
};
const SLOW_FACTOR = 30;

export class LogDisk {
	readonly #plan: DiskPlan;
	readonly #timeline: Timeline;
	readonly #dice: Dice;
	readonly #counts: DiskCounts;
	readonly #fsyncMicroseconds: number;
	/** The disk as of the last released round. */
	#settled = new LogImage();
	/** The batches of the rounds that are not yet released. */
	#pending: Batch[] = [];
	#background: BackgroundFsync | null = null;
	#thread: SimThread | null = null;
	#contents: () => LogContents = () => EMPTY_LOG;
	#isOpen = false;
	/** The contents that the log reported as durable, as of the last released round. They must survive any later crash. */
	promised: LogContents = EMPTY_LOG;
	/** True if the last crash happened between rounds, in which case the log must recover exactly `promised`. */
	wasIdle = true;
	/** True if the files were erased, so the member must refuse to start. `promised` keeps its value, because earlier commits relied on it. */
	isEmptied = false;
	/** True in the liveness phase, when no more faults are injected. */
	isHealed = false;
	/** A fixed delay that a test adds to every fsync. */
	addedMicroseconds = 0;
	/** Called once, during the next fsync, so that a crash can be timed to hit it. */
	crashHook: (() => void) | null = null;

	constructor(plan: DiskPlan, timeline: Timeline, dice: Dice, counts: DiskCounts) {
		this.#plan = plan;
		this.#timeline = timeline;
		this.#dice = dice;
		this.#counts = counts;
		const isSlow = dice.percent(plan.slowPercent);
		counts.slowDisks += isSlow ? 1 : 0;
		this.#fsyncMicroseconds = plan.flushMicroseconds * (isSlow ? SLOW_FACTOR : 1);
	}

	open(mailbox: Mailbox): OpenDisk {
		this.#thread = mailbox.thread;
		const engine = this.#settled.engine.fork();
		const write = <T>(work: (view: WriteView) => T): T => {
			const result = engine.write(work);
			const image = engine.fork();
			this.#step(mailbox, (settled) => {
				settled.engine = image;
			});
			this.#fsync(mailbox);
			return result;
		};
		const files = new WatchedFiles(this.#settled.files.afterKill(), {
			changed: (change, step) => {
				if (change !== 'fsync' && !this.isHealed && this.#dice.percent(this.#plan.fullPercent)) {
					this.#counts.fullDisks++;
					throw new FatalError('disk_full', 'sim: no space left on the log disk');
				}
				this.#step(mailbox, step);
				if (change === 'fsync') {
					this.#fsync(mailbox);
				}
			},
			onBackgroundFsync: (step, done) => this.#fsyncInBackground(mailbox, step, done),
		});
		return { engine: new HookedEngine(engine, write), files };
	}

	/** Called once the log on this disk has opened. */
	attachLog(contents: () => LogContents): void {
		this.#contents = contents;
		this.#isOpen = true;
		for (const batch of this.#pending) {
			// These batches were written while the log was opening.
			batch.contents = contents();
		}
	}

	/** A power failure tears data that was not fsynced. A kill preserves the page cache. */
	crash(isPowerCut: boolean): void {
		// A round that the thread had not reached yet wrote nothing.
		const steps = this.#pending.filter(({ round }) => this.#thread?.isReached(round) === true).flatMap((batch) => batch.steps);
		const kept = this.#dice.below(steps.length + 1);
		const isFsyncing = this.#background?.hasStarted === true;
		this.#counts.interruptedFsyncs += isFsyncing ? 1 : 0;
		// If the process crashed before it opened the log, `promised` still dates from the previous process, and so does any uncertainty about it.
		this.wasIdle = steps.length === 0 && !isFsyncing && (this.wasIdle || this.#isOpen);
		this.#isOpen = false;
		this.#counts.lostSteps += steps.length - kept;
		for (const step of steps.slice(0, kept)) {
			step(this.#settled);
		}
		const { files } = this.#settled;
		if (isPowerCut && files.isDirty) {
			this.#counts.tornWrites++;
		}
		this.#settled.files = isPowerCut ? files.afterPowerCut(this.#dice) : files.afterKill();
		this.#pending = [];
		this.#background = null;
		this.#contents = () => EMPTY_LOG;
		this.crashHook = null;
	}

	/** Corrupts an acknowledged record while the member is down. Returns false if there is no such record yet. */
	damage(): boolean {
		return this.#dice.oneIn(3) ? this.#settled.damageEntry(this.#dice) : this.#settled.damageRecord(this.#dice);
	}

	/** Replaces the files of this unused disk with a copy of the other's. */
	copyFrom(other: LogDisk): void {
		this.#settled.engine = other.#settled.engine.fork();
		this.#settled.files = other.#settled.files.afterKill();
	}

	/** Erases all files while the member is down. */
	empty(): void {
		this.#settled = new LogImage();
		this.isEmptied = true;
	}

	/** Records a step. The first step of a round schedules the settling of its batch. */
	#step(mailbox: Mailbox, step: Step): void {
		const { round } = mailbox.thread;
		let batch = this.#pending.at(-1);
		if (batch === undefined || batch.round !== round) {
			const begun: Batch = { round, steps: [], contents: null };
			batch = begun;
			this.#pending.push(begun);
			mailbox.whenReleased(() => this.#settle(begun));
		}
		batch.steps.push(step);
	}

	#settle(batch: Batch): void {
		for (const step of batch.steps) {
			step(this.#settled);
		}
		this.#pending.splice(this.#pending.indexOf(batch), 1);
		if (!this.isEmptied) {
			this.promised = batch.contents ?? this.promised;
		}
	}

	#fsync(mailbox: Mailbox): void {
		this.#counts.fsyncs++;
		if (this.#fails()) {
			throw fsyncError();
		}
		mailbox.spend(this.#fsyncTime());
		const batch = this.#pending.at(-1);
		if (batch !== undefined) {
			// Work that the log does during a background fsync does not change its durable contents.
			batch.contents = this.#background === null ? this.#contents() : null;
		}
		this.crashHook?.();
		this.crashHook = null;
	}

	/** The fsync starts once the round that requested it is released, because only then is its data written. */
	#fsyncInBackground(mailbox: Mailbox, step: Step, done: () => void): void {
		this.#counts.backgroundFsyncs++;
		const background: BackgroundFsync = { contents: this.#contents(), hasStarted: false };
		this.#background = background;
		const batch = must(this.#pending.at(-1), 'a written record');
		// All records but the last are fsynced by now, but none is acknowledged until the last one is.
		batch.contents = null;
		const fails = this.#fails();
		const time = this.#fsyncTime();
		mailbox.whenReleased(() => {
			background.hasStarted = true;
			this.crashHook?.();
			this.crashHook = null;
			this.#timeline.after(time, () => {
				if (this.#background !== background) {
					// The process crashed during the fsync.
					return;
				}
				if (fails) {
					mailbox.run(() => {
						throw fsyncError();
					});
					return;
				}
				step(this.#settled);
				this.promised = background.contents;
				this.#background = null;
				mailbox.run(done);
			});
		});
	}

	/** Decides whether an fsync fails. After a failure, the state of the written data is undefined. */
	#fails(): boolean {
		const fails = !this.isHealed && this.#dice.percent(this.#plan.failPercent);
		this.#counts.failedFsyncs += fails ? 1 : 0;
		return fails;
	}

	#fsyncTime(): number {
		const { flushMicroseconds, stallPercent } = this.#plan;
		const time = this.addedMicroseconds + this.#dice.skewed(this.isHealed ? flushMicroseconds : this.#fsyncMicroseconds);
		if (this.isHealed || !this.#dice.percent(stallPercent)) {
			return time;
		}
		this.#counts.stalls++;
		return time + this.#dice.between(1, 3) * SECOND;
	}
}

function fsyncError(): FatalError {
	return new FatalError('disk_failed', 'sim: fsync of the log failed');
}
