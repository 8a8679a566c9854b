/**
 * In-memory WAL segments on a simulated disk, for tests and the simulator. A crash can leave any state that a real disk can: each sector written
 * since the segment's last fsync is either new or old, and a segment in preparation is partly present or absent. The caller completes background
 * fsyncs explicitly.
 */
import { assert, must } from '../../../src/base/assert.ts';
import type { Random } from '../../../src/base/random.ts';
import type { Segment, SegmentFiles } from '../../../src/storage/wal/segments/segment-files.ts';

const SECTOR = 512;

interface Write {
	readonly at: number;
	readonly bytes: Uint8Array;
}

interface DiskSegment {
	readonly id: number;
	/** The content that reads return, including writes that are not fsynced. */
	readonly bytes: Uint8Array;
	/** The content that is guaranteed to survive a power cut. */
	readonly durable: Uint8Array;
	unsynced: Write[];
}

export class WalDisk implements SegmentFiles {
	readonly #segments = new Map<number, DiskSegment>();
	#idLast = 0;
	#preparation: { readonly segment: Segment; filled: number } | null = null;
	#backgroundFsync: { readonly id: number; readonly done: () => void } | null = null;
	writes = 0;
	fsyncs = 0;
	/** Called before each change to the disk, so that a test can take a crash image or inject a failure. */
	before: (change: 'write' | 'flush' | 'fill', id: number) => void = () => {};

	list(): readonly Segment[] {
		return [...this.#segments.values()].map(({ id, bytes }) => ({ id, bytes: bytes.length })).sort((a, b) => a.id - b.id);
	}

	prepare(bytes: number): void {
		assert(this.#preparation === null, 'a segment is already being prepared');
		this.#idLast++;
		this.#preparation = { segment: { id: this.#idLast, bytes }, filled: 0 };
	}

	fill(bytesMax: number): Segment | null {
		const preparation = must(this.#preparation, 'a segment in preparation');
		this.before('fill', preparation.segment.id);
		preparation.filled += bytesMax;
		if (preparation.filled < preparation.segment.bytes) {
			return null;
		}
		const { id, bytes } = preparation.segment;
		this.#segments.set(id, { id, bytes: new Uint8Array(bytes), durable: new Uint8Array(bytes), unsynced: [] });
		this.#preparation = null;
		return preparation.segment;
	}

	write(id: number, at: number, bytes: Uint8Array): void {
		this.before('write', id);
		const segment = this.segment(id);
		assert(at >= 0 && at + bytes.length <= segment.bytes.length, () => `[${at}, ${at + bytes.length}) of ${segment.bytes.length}`);
		assert(!this.isFsyncing, 'write during a background fsync');
		segment.bytes.set(bytes, at);
		segment.unsynced.push({ at, bytes: bytes.slice() });
		this.writes++;
	}

	fsync(id: number): void {
		this.before('flush', id);
		const segment = this.segment(id);
		for (const { at, bytes } of segment.unsynced) {
			segment.durable.set(bytes, at);
		}
		segment.unsynced = [];
		this.fsyncs++;
	}

	fsyncInBackground(id: number, done: () => void): void {
		assert(this.#backgroundFsync === null, 'a background fsync is already in progress');
		this.#backgroundFsync = { id, done };
	}

	/** True while a background fsync is in progress. */
	get isFsyncing(): boolean {
		return this.#backgroundFsync !== null;
	}

	/** Completes the background fsync. It fails if `before` throws. */
	completeFsync(): void {
		const { id, done } = must(this.#backgroundFsync, 'a background fsync in progress');
		this.fsync(id);
		this.#backgroundFsync = null;
		done();
	}

	read(id: number, at: number, into: Uint8Array): void {
		const { bytes } = this.segment(id);
		assert(at >= 0 && at + into.length <= bytes.length, () => `[${at}, ${at + into.length}) of ${bytes.length}`);
		into.set(bytes.subarray(at, at + into.length));
	}

	close(): void {
		assert(!this.isFsyncing, 'close during a background fsync');
	}

	/** Returns the segment's actual buffers, so that a test can corrupt them. */
	segment(id: number): DiskSegment {
		return must(this.#segments.get(id), 'the segment');
	}

	/** True if there are writes without an fsync, which a power cut could tear. */
	get isDirty(): boolean {
		return [...this.#segments.values()].some(({ unsynced }) => unsynced.length > 0);
	}

	/** Returns the disk as the next process sees it after a kill: all writes are visible, whether fsynced or not. */
	afterKill(): WalDisk {
		return this.#fork((segment) => ({ bytes: segment.bytes.slice(), durable: segment.durable.slice(), unsynced: [...segment.unsynced] }));
	}

	/** Returns the disk as the next process sees it after a power cut. */
	afterPowerCut(random: Random): WalDisk {
		return this.#fork((segment) => {
			const bytes = segment.durable.slice();
			for (const write of segment.unsynced) {
				tear(bytes, write, random);
			}
			return { bytes, durable: bytes.slice(), unsynced: [] };
		});
	}

	#fork(found: (segment: DiskSegment) => Omit<DiskSegment, 'id'>): WalDisk {
		const disk = new WalDisk();
		for (const [id, segment] of this.#segments) {
			disk.#segments.set(id, { id, ...found(segment) });
		}
		disk.#idLast = this.#idLast;
		return disk;
	}
}

/** Applies the write completely, not at all, or for a random subset of its sectors. */
function tear(bytes: Uint8Array, write: Write, random: Random): void {
	const fate = random.below(4);
	const end = write.at + write.bytes.length;
	for (let from = write.at; from < end;) {
		const to = Math.min(end, (Math.floor(from / SECTOR) + 1) * SECTOR);
		if (fate === 0 || (fate > 1 && random.below(2) === 0)) {
			bytes.set(write.bytes.subarray(from - write.at, to - write.at), from);
		}
		from = to;
	}
}
