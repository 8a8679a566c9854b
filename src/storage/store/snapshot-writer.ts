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
		isComplete = await writeChunks(file, header, view, hooks).finally(() => closeSync(file));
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
async function writeChunks(file: number, header: SnapshotHeader, view: ReadView, { check, wrote }: SnapshotHooks): Promise<boolean> {
	const fsyncs = new PeriodicFsync(() => fdatasyncAsync(file));
	try {
		writeFileSync(file, encodeHeader(header));
		let [bytes, records, payloadsCrc] = [0, 0, 0];
		const payloads = payloadsOf(view, header.trees, (tree, key, value) => {
			check(tree, key, value);
			records++;
		});
		for (const payload of payloads) {
			payloadsCrc = crc32(payload, payloadsCrc);
			writeFileSync(file, encodeChunkHead(payload));
			writeFileSync(file, payload);
			await fsyncs.wrote(payload.length);
			bytes += payload.length;
			if (!wrote(bytes)) {
				return false;
			}
		}
		writeFileSync(file, encodeTrailer({ records, payloadsCrc }));
		return true;
	} finally {
		await fsyncs.settle();
	}
}

/** Yields the payload of each chunk, which is valid until the next one is requested. `visit` is called for each record. */
function* payloadsOf(view: ReadView, trees: readonly string[], visit: VisitRecord): Generator<Buffer> {
	let chunk = Buffer.allocUnsafe(CHUNK_BYTES);
	let filled = 0;
	/** Returns the first key that did not fit in the chunk, or null at the end of the tree. */
	const fill = (tree: Tree, from: Uint8Array): Uint8Array | null => {
		let next: Uint8Array | null = null;
		skim(view, tree, from, null, (key, value) => {
			const size = recordBytes(key, value);
			if (filled > 0 && filled + size > CHUNK_BYTES) {
				next = copyBytes(key);
				return false;
			}
			if (size > chunk.length) {
				assert(size <= CHUNK_BYTES_MAX, () => `record of ${size} bytes is too large for a snapshot chunk`);
				chunk = Buffer.allocUnsafe(size);
			}
			visit(trees[tree] as string, key, value);
			filled = writeRecord(chunk, filled, tree, key, value);
			return true;
		});
		return next;
	};
	for (const tree of trees.keys()) {
		for (let next = fill(tree, EMPTY_BYTES); next !== null; next = fill(tree, next)) {
			yield chunk.subarray(0, filled);
			filled = 0;
		}
	}
	if (filled > 0) {
		yield chunk.subarray(0, filled);
	}
}
