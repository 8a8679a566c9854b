/**
 * The contents of a simulated log disk: the WAL segments, and the engine that they are migrated into. It remembers the most recently written records,
 * so that one of them can be corrupted. log-disk.ts decides which faults happen, and when.
 */
import { must } from '../../src/base/assert.ts';
import { LOG_TREE_NAMES } from '../../src/storage/wal/layout.ts';
import type { Segment, SegmentFiles } from '../../src/storage/wal/segments/segment-files.ts';
import { MemoryEngine } from '../support/storage/memory-engine.ts';
import { WalDisk } from '../support/storage/wal-disk.ts';
import type { Dice } from './dice.ts';

interface Written {
	readonly id: number;
	readonly at: number;
	readonly bytes: Uint8Array;
}

const WRITTEN_MAX = 12;

export class LogImage {
	engine = new MemoryEngine(LOG_TREE_NAMES);
	files = new WalDisk();
	#written: Written[] = [];

	write(id: number, at: number, bytes: Uint8Array): void {
		this.files.write(id, at, bytes);
		// The log rewrites its last record when it opens.
		const others = this.#written.filter((record) => record.id !== id || record.at !== at);
		this.#written = [...others, { id, at, bytes }].slice(-WRITTEN_MAX);
	}

	/**
	 * Flips one bit of a record that was fsynced and acknowledged. Returns false if there is no record whose corruption could be detected. An intact
	 * record must follow it, because a corrupt last record is indistinguishable from one torn by a power failure.
	 */
	damageRecord(dice: Dice): boolean {
		const intact = this.#written.filter((record) => this.#isIntact(record));
		if (intact.length < 2) {
			return false;
		}
		const { id, at, bytes } = must(intact[dice.below(intact.length - 1)], 'a record');
		this.#flip(id, at + dice.below(bytes.length), 1 << dice.below(8));
		return true;
	}

	/** Like damageRecord, for data that was migrated into the engine. */
	damageEntry(dice: Dice): boolean {
		return damageEngine(
			this.engine,
			LOG_TREE_NAMES.map((_, tree) => tree),
			dice,
		);
	}

	#isIntact({ id, at, bytes }: Written): boolean {
		const segment = this.files.list().find((each) => each.id === id);
		if (segment === undefined || at + bytes.length > segment.bytes) {
			return false;
		}
		const found = new Uint8Array(bytes.length);
		this.files.read(id, at, found);
		return Buffer.compare(found, bytes) === 0;
	}

	#flip(id: number, at: number, mask: number): void {
		const { bytes, durable } = this.files.segment(id);
		for (const each of [bytes, durable]) {
			each[at] = must(each[at], 'a byte') ^ mask;
		}
	}
}

/** Flips one bit of a random value in one of the trees. Returns false if they are all empty. */
export function damageEngine(engine: MemoryEngine, trees: readonly number[], dice: Dice): boolean {
	for (const tree of dice.shuffled(trees)) {
		const records: { readonly key: Uint8Array; readonly value: Uint8Array }[] = [];
		engine.read((view) => view.scan(tree, new Uint8Array(0), null, (key, value) => records.push({ key: key.slice(), value: value.slice() }) > 0));
		const filled = records.filter(({ value }) => value.length > 0);
		if (filled.length > 0) {
			const { key, value } = dice.pick(filled);
			const at = dice.below(value.length);
			value[at] = must(value[at], 'a byte') ^ (1 << dice.below(8));
			engine.write((view) => view.put(tree, key, value));
			return true;
		}
	}
	return false;
}

/** One change to the disk, which can be replayed on another image. */
export type Step = (image: LogImage) => void;

export interface FilesWatcher {
	changed(change: 'write' | 'fsync' | 'fill', step: Step): void;
	/** Called when a background fsync starts. When it completes, the watcher must apply `step` and call `done`. */
	onBackgroundFsync(step: Step, done: () => void): void;
}

/** The segment files as a process sees them. Every change is reported to the watcher, which replays it on the image that survives a crash. */
export class WatchedFiles implements SegmentFiles {
	readonly #live: WalDisk;
	readonly #watcher: FilesWatcher;

	constructor(live: WalDisk, watcher: FilesWatcher) {
		this.#live = live;
		this.#watcher = watcher;
	}

	list(): readonly Segment[] {
		return this.#live.list();
	}

	prepare(bytes: number): void {
		this.#live.prepare(bytes);
		this.#watcher.changed('fill', ({ files }) => files.prepare(bytes));
	}

	fill(bytesMax: number): Segment | null {
		const segment = this.#live.fill(bytesMax);
		this.#watcher.changed('fill', ({ files }) => files.fill(bytesMax));
		return segment;
	}

	write(id: number, at: number, bytes: Uint8Array): void {
		this.#live.write(id, at, bytes);
		const written = bytes.slice();
		this.#watcher.changed('write', (image) => image.write(id, at, written));
	}

	fsync(id: number): void {
		this.#live.fsync(id);
		this.#watcher.changed('fsync', ({ files }) => files.fsync(id));
	}

	fsyncInBackground(id: number, done: () => void): void {
		this.#live.fsyncInBackground(id, done);
		this.#watcher.onBackgroundFsync(
			({ files }) => files.fsync(id),
			() => this.#live.completeFsync(),
		);
	}

	read(id: number, at: number, into: Uint8Array): void {
		this.#live.read(id, at, into);
	}

	close(): void {}
}
