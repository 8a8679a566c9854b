/**
 * Writes a snapshot file with all records of one pinned view (a long-lived read transaction). Records are read on the store actor's thread in short time
 * slices, between which requests are served. They are collected into chunks of about 1 MiB, and at most one chunk is in memory.
 */

import { type FileHandle, open, rm } from 'node:fs/promises';
import { assert } from '../../base/assert.ts';
import { type PinnedView, skim, type Tree } from '../../base/engine.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import { crc32 } from '../fs/crc32.ts';
import { isSystemError } from '../fs/durable-files.ts';
import { fdatasyncAsync } from '../fs/fsync.ts';
import { PacedFsync } from '../fs/paced-fsync.ts';
import type { VisitRecord } from '../lmdb/walk.ts';
import { runOnExecutor } from './jobs.ts';
import {
	CHUNK_BYTES,
	CHUNK_BYTES_MAX,
	encodeChunkHead,
	encodeHeader,
	encodeTrailer,
	recordBytes,
	type SnapshotHeader,
	writeRecord,
} from './snapshot-format.ts';

/**
 * A request waits for the running slice, so slices are short. On a busy thread, a slice may run for a share of the time that it waited. Without that
 * share, the snapshot would take so long that the log would have to be compacted past it.
 */
const SLICE_MILLISECONDS_MIN = 0.5;
const SLICE_MILLISECONDS_MAX = 5;
const SLICE_SHARE = 1 / 2;

export class SnapshotSpool {
	readonly path: string;
	readonly #view: PinnedView;
	readonly #header: SnapshotHeader;
	readonly #executor: Executor;
	readonly #check: VisitRecord;
	/** Where the next slice starts: a tree, and the first key in that tree that has not been written yet. */
	#tree: Tree = 0;
	#from: Uint8Array = new Uint8Array(0);
	#chunk = Buffer.allocUnsafe(CHUNK_BYTES);
	#filled = 0;
	#records = 0;
	#payloadsCrc = 0;
	#cancelled = false;
	#isReleased = false;

	/** Takes ownership of `view` and releases it when run() ends. `check` must throw on a corrupt record, to keep it from reaching a peer. */
	constructor(path: string, view: PinnedView, header: SnapshotHeader, executor: Executor, check: VisitRecord = () => {}) {
		this.#check = check;
		this.path = path;
		this.#view = view;
		this.#header = header;
		this.#executor = executor;
	}

	/** Returns true if the file was written completely. After a cancellation or a disk error, it removes the file and returns false. */
	async run(report: (bytes: number) => void = () => {}): Promise<boolean> {
		let file: FileHandle | null = null;
		try {
			file = await open(this.path, 'wx', 0o600);
			await this.#write(file, report);
			await file.close();
			file = null;
		} catch (error) {
			// A full disk fails only the snapshot, not the member, because the store itself was not written.
			if (!isSystemError(error)) {
				throw error;
			}
			this.#cancelled = true;
		} finally {
			await file?.close();
			await runOnExecutor(this.#executor, () => this.#release());
		}
		if (this.#cancelled) {
			await rm(this.path, { force: true });
		}
		return !this.#cancelled;
	}

	/** Releases the view immediately. run() returns false soon afterwards. */
	cancel(): void {
		this.#release();
		this.#cancelled = true;
	}

	#release(): void {
		if (!this.#isReleased) {
			this.#isReleased = true;
			this.#view.release();
		}
	}

	/** The file need not be durable. It is fsynced only to limit its dirty pages. */
	async #write(file: FileHandle, report: (bytes: number) => void): Promise<void> {
		const fsyncs = new PacedFsync(() => fdatasyncAsync(file.fd));
		try {
			await file.writeFile(encodeHeader(this.#header));
			let bytes = 0;
			for (let payload = await this.#nextPayload(); payload !== null; payload = await this.#nextPayload()) {
				this.#payloadsCrc = crc32(payload, this.#payloadsCrc);
				await file.writeFile(encodeChunkHead(payload));
				await file.writeFile(payload);
				await fsyncs.wrote(payload.length);
				bytes += payload.length;
				report(bytes);
			}
			await file.writeFile(encodeTrailer({ records: this.#records, payloadsCrc: this.#payloadsCrc }));
		} finally {
			await fsyncs.settle();
		}
	}

	/** Returns the payload of the next chunk, which is valid until the next call. Returns null at the end or after a cancellation. */
	async #nextPayload(): Promise<Buffer | null> {
		this.#filled = 0;
		for (let isDone = false; !isDone; ) {
			const queuedAt = performance.now();
			isDone = await runOnExecutor(this.#executor, () => {
				const now = performance.now();
				const length = Math.min(Math.max(SLICE_MILLISECONDS_MIN, SLICE_SHARE * (now - queuedAt)), SLICE_MILLISECONDS_MAX);
				return this.#cancelled || this.#fillUntil(now + length);
			});
		}
		return this.#filled === 0 || this.#cancelled ? null : this.#chunk.subarray(0, this.#filled);
	}

	/** Adds records to the chunk. Returns true if the chunk is full or no records are left, and false if the time is up. */
	#fillUntil(endsAt: number): boolean {
		let stop = null as 'full' | 'time' | null;
		const filledBefore = this.#filled;
		while (this.#tree < this.#header.trees.length) {
			const tree = this.#tree;
			skim(this.#view, tree, this.#from, null, (key, value) => {
				const size = recordBytes(key, value);
				if (this.#filled > 0 && this.#filled + size > CHUNK_BYTES) {
					stop = 'full';
				} else if (this.#filled > filledBefore && performance.now() >= endsAt) {
					stop = 'time';
				}
				if (stop !== null) {
					this.#from = key.slice();
					return false;
				}
				if (size > this.#chunk.length) {
					assert(size <= CHUNK_BYTES_MAX, () => `record of ${size} bytes is too large for a snapshot chunk`);
					this.#chunk = Buffer.allocUnsafe(size);
				}
				this.#check(this.#header.trees[tree] as string, key, value);
				this.#filled = writeRecord(this.#chunk, this.#filled, tree, key, value);
				this.#records++;
				return true;
			});
			if (stop !== null) {
				return stop === 'full';
			}
			this.#tree++;
			this.#from = new Uint8Array(0);
		}
		return true;
	}
}
