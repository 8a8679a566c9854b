/**
 * Loads a snapshot file into a new, empty store, with one transaction per chunk. Each chunk's checksum is verified before its records are used. A
 * file that is corrupt, truncated or in another format is rejected. The file may still be growing.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { ENGINE_KEY_BYTES_MAX, type Engine, type Tree, type WriteView } from '../../base/engine.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { AppliedPoint } from '../../protocol/interfaces/store-environment.ts';
import { crc32 } from '../fs/crc32.ts';
import { runOnExecutor } from './jobs.ts';
import {
	CHUNK_BYTES,
	CHUNK_BYTES_MAX,
	CHUNK_HEAD_BYTES,
	decodeHeader,
	encodeTrailer,
	HEADER_BYTES_MAX,
	readRecords,
	TRAILER_BYTES,
} from './snapshot-format.ts';

export interface LoadHooks {
	/** Called after each chunk, with the bytes of the file that have been loaded. Loading waits for the result. */
	readonly loaded: (bytes: number, totalBytes: number) => Promise<void>;
	/** Called at the end of the file. Returns false if the file has its final size, or else true after a pause. */
	readonly waitForMore: () => Promise<boolean>;
	/** Once this is true, the engine is no longer used. */
	readonly isCanceled: () => boolean;
}

const NO_HOOKS: LoadHooks = { loaded: async () => {}, waitForMore: async () => false, isCanceled: () => false };

interface Progress {
	at: number;
	records: number;
	payloadsCrc: number;
	/** Reused for all chunks. */
	buffer: Buffer;
}

/** Reads exactly `size` bytes, or returns null if the file ends first. */
function readExactly(file: number, at: number, size: number, into: Buffer = Buffer.allocUnsafe(size)): Buffer | null {
	const bytes = into.subarray(0, size);
	for (let filled = 0; filled < size;) {
		const bytesRead = readSync(file, bytes, filled, size - filled, at + filled);
		if (bytesRead === 0) {
			return null;
		}
		filled += bytesRead;
	}
	return bytes;
}

/** Waits until the file has this size or stops growing. Returns its size. */
async function untilSize(file: number, size: number, hooks: LoadHooks): Promise<number> {
	for (;;) {
		const found = fstatSync(file).size;
		if (found >= size || !(await hooks.waitForMore())) {
			return found;
		}
	}
}

/** Returns the next verified payload, 'end' at the trailer, or null if the file is corrupt. */
async function nextPayload(file: number, progress: Progress, hooks: LoadHooks): Promise<Buffer | 'end' | null> {
	await untilSize(file, progress.at + CHUNK_HEAD_BYTES, hooks);
	const head = readExactly(file, progress.at, CHUNK_HEAD_BYTES);
	const size = head?.readUInt32LE(0) ?? CHUNK_BYTES_MAX + 1;
	if (head === null || size > CHUNK_BYTES_MAX) {
		return null;
	}
	if (size === 0) {
		return 'end';
	}
	if (size > progress.buffer.length) {
		progress.buffer = Buffer.allocUnsafe(size);
	}
	await untilSize(file, progress.at + CHUNK_HEAD_BYTES + size, hooks);
	const payload = readExactly(file, progress.at + CHUNK_HEAD_BYTES, size, progress.buffer);
	if (payload === null || crc32(payload) !== head.readUInt32LE(4)) {
		return null;
	}
	progress.at += CHUNK_HEAD_BYTES + size;
	progress.payloadsCrc = crc32(payload, progress.payloadsCrc);
	return payload;
}

/** Returns false if the payload has an invalid record. The partial write is harmless, because the new store is then discarded. */
function putRecords(view: WriteView, payload: Buffer, toTree: readonly Tree[], progress: Progress): boolean {
	let good = true;
	const whole = readRecords(payload, (from, key, value) => {
		const tree = toTree[from];
		if (tree === undefined || key.length === 0 || key.length > ENGINE_KEY_BYTES_MAX) {
			good = false;
			return;
		}
		view.put(tree, key, value);
		progress.records++;
	});
	return whole && good;
}

/** Fills an empty engine from the file. Returns the snapshot's applied index and term, or null if the file is unusable. */
export async function loadSnapshot(
	path: string,
	engine: Engine,
	trees: readonly string[],
	executor: Executor,
	hooks: LoadHooks = NO_HOOKS,
): Promise<AppliedPoint | null> {
	const file = openSync(path, 'r');
	try {
		const firstBytes = Math.min(await untilSize(file, HEADER_BYTES_MAX, hooks), HEADER_BYTES_MAX);
		const header = decodeHeader(readExactly(file, 0, firstBytes) ?? Buffer.alloc(0));
		const toTree = header?.trees.map((name) => trees.indexOf(name)) ?? [];
		if (header === null || toTree.includes(-1)) {
			return null;
		}
		const progress: Progress = { at: header.bytes, records: 0, payloadsCrc: 0, buffer: Buffer.allocUnsafe(CHUNK_BYTES) };
		for (;;) {
			const payload = await nextPayload(file, progress, hooks);
			if (payload === null) {
				return null;
			}
			if (payload === 'end') {
				const size = await untilSize(file, Number.POSITIVE_INFINITY, hooks);
				const trailer = readExactly(file, progress.at, TRAILER_BYTES);
				const isWhole = trailer?.equals(encodeTrailer(progress)) === true && size === progress.at + TRAILER_BYTES;
				return isWhole ? header.point : null;
			}
			const write = (): boolean => {
				const isValid = engine.write((view) => putRecords(view, payload, toTree, progress));
				engine.commit();
				return isValid;
			};
			if (!(await runOnExecutor(executor, () => !hooks.isCanceled() && write()))) {
				return null;
			}
			await hooks.loaded(progress.at, fstatSync(file).size);
		}
	} finally {
		closeSync(file);
	}
}
