/** Writes a snapshot file with all records of one consistent view. Records are collected into chunks of about 1 MiB, and one chunk is in memory. */

import { closeSync, openSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { assert } from '../../base/assert.ts';
import { copyBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { type ReadView, skim, type Tree } from '../../base/engine.ts';
import { crc32 } from '../fs/crc32.ts';
import { fdatasyncAsync } from '../fs/fsync.ts';
import { PeriodicFsync } from '../fs/periodic-fsync.ts';
import type { VisitRecord } from '../lmdb/walk.ts';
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

export interface SnapshotHooks {
	/** Must throw on a corrupt record, to keep it from reaching a peer. */
	readonly check: VisitRecord;
	/** Called after each chunk, with the bytes written so far. Returning false cancels the snapshot. */
	readonly wrote: (bytes: number) => boolean;
}

const NO_HOOKS: SnapshotHooks = { check: () => {}, wrote: () => true };

/** Returns false if the snapshot was canceled. After a cancellation or an error, the file is removed. */
export async function writeSnapshot(path: string, view: ReadView, header: SnapshotHeader, hooks: SnapshotHooks = NO_HOOKS): Promise<boolean> {
	let isComplete = false;
	try {
		const file = openSync(path, 'wx', 0o600);
		isComplete = await writeChunks(file, header, new ChunkReader(view, header.trees, hooks.check), hooks).finally(() => closeSync(file));
	} finally {
		if (!isComplete) {
			await rm(path, { force: true });
		}
	}
	return isComplete;
}

/**
 * The file need not be durable. It is fsynced only to limit its dirty pages. Writes are synchronous, because on busy CPUs each round trip to the
 * thread pool waits for the kernel's scheduler twice.
 */
async function writeChunks(file: number, header: SnapshotHeader, chunks: ChunkReader, { wrote }: SnapshotHooks): Promise<boolean> {
	const fsyncs = new PeriodicFsync(() => fdatasyncAsync(file));
	try {
		writeFileSync(file, encodeHeader(header));
		let [bytes, payloadsCrc] = [0, 0];
		for (let payload = chunks.next(); payload.length > 0; payload = chunks.next()) {
			payloadsCrc = crc32(payload, payloadsCrc);
			writeFileSync(file, encodeChunkHead(payload));
			writeFileSync(file, payload);
			await fsyncs.wrote(payload.length);
			bytes += payload.length;
			if (!wrote(bytes)) {
				return false;
			}
		}
		writeFileSync(file, encodeTrailer({ records: chunks.records, payloadsCrc }));
		return true;
	} finally {
		await fsyncs.settle();
	}
}

class ChunkReader {
	records = 0;
	readonly #view: ReadView;
	readonly #trees: readonly string[];
	readonly #check: VisitRecord;
	/** Where the next chunk starts: a tree, and the first key in that tree that has not been read yet. */
	#tree: Tree = 0;
	#from: Uint8Array = EMPTY_BYTES;
	#chunk = Buffer.allocUnsafe(CHUNK_BYTES);

	constructor(view: ReadView, trees: readonly string[], check: VisitRecord) {
		this.#view = view;
		this.#trees = trees;
		this.#check = check;
	}

	/** Returns the payload of the next chunk, which is valid until the next call. It is empty if no records are left. */
	next(): Buffer {
		let filled = 0;
		let isFull = false;
		while (this.#tree < this.#trees.length) {
			const tree = this.#tree;
			skim(this.#view, tree, this.#from, null, (key, value) => {
				const size = recordBytes(key, value);
				isFull = filled > 0 && filled + size > CHUNK_BYTES;
				if (isFull) {
					this.#from = copyBytes(key);
					return false;
				}
				if (size > this.#chunk.length) {
					assert(size <= CHUNK_BYTES_MAX, () => `record of ${size} bytes is too large for a snapshot chunk`);
					this.#chunk = Buffer.allocUnsafe(size);
				}
				this.#check(this.#trees[tree] as string, key, value);
				filled = writeRecord(this.#chunk, filled, tree, key, value);
				this.records++;
				return true;
			});
			if (isFull) {
				break;
			}
			this.#tree++;
			this.#from = EMPTY_BYTES;
		}
		return this.#chunk.subarray(0, filled);
	}
}
