/** The file of a snapshot that is being received, possibly in several requests. It keeps the length and CRC-32 of what has been written. */
import { on } from 'node:events';
import { type FileHandle, open } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { releaseBytes } from '../../../base/large-bytes.ts';
import { crc32 } from '../../../storage/fs/crc32.ts';
import { PeriodicFsync } from '../../../storage/fs/periodic-fsync.ts';
import type { ReportProgress } from '../../../storage/fs/snapshot-progress.ts';
import { SNAPSHOT_CHECKSUM_BYTES } from './sender.ts';

/** The socket's small chunks are collected into writes of this size, because each write is a round trip to the thread pool. */
const WRITE_BYTES = 2 ** 20;
/** The socket is read during a write, until this many chunks of at most 64 KiB are waiting. */
const QUEUED_CHUNKS_MAX = 32;

export type Appended = { readonly kind: 'verified' | 'mismatch' | 'prefix' | 'too_long' } | { readonly kind: 'interrupted'; readonly error: unknown };

/** `size` is that of the whole file. For a prefix, it is an upper bound. */
type Extent = { readonly size: number; readonly isPrefix: boolean };

export interface PartialFilePorts {
	readonly report: ReportProgress;
	readonly created: () => void;
}

export class PartialFile {
	readonly path: string;
	readonly #ports: PartialFilePorts;
	#written = 0;
	#checksum = 0;

	constructor(path: string, ports: PartialFilePorts) {
		this.path = path;
		this.#ports = ports;
	}

	get written(): number {
		return this.#written;
	}

	/**
	 * `body` is either a prefix, or the rest of the file followed by the checksum of the whole file. Its chunks are freed as they are consumed. Throws
	 * on a disk error, after which the file is unusable.
	 */
	async append(body: Readable, extent: Extent): Promise<Appended> {
		const handle = await open(this.path, 'a', 0o600);
		const fsyncs = new PeriodicFsync(() => handle.datasync());
		try {
			if (this.#written === 0) {
				this.#ports.created();
			}
			const appended = await this.#copy(body, extent, handle, fsyncs);
			await fsyncs.settle();
			if (appended.kind === 'verified') {
				await handle.sync();
			}
			return appended;
		} finally {
			// This waits for a running fsync.
			await handle.close();
		}
	}

	async #copy(body: Readable, { size, isPrefix }: Extent, handle: FileHandle, fsyncs: PeriodicFsync): Promise<Appended> {
		const buffer = Buffer.allocUnsafe(WRITE_BYTES);
		let filled = 0;
		const flush = async (): Promise<void> => {
			const bytes = buffer.subarray(0, filled);
			filled = 0;
			await handle.writeFile(bytes);
			this.#checksum = crc32(bytes, this.#checksum);
			this.#written += bytes.length;
			this.#ports.report(this.#written, size);
			await fsyncs.wrote(bytes.length);
		};
		const trailer: number[] = [];
		const failure: { error?: unknown } = {};
		for await (const chunk of untilBroken(body, failure)) {
			let part = chunk.subarray(0, size - this.#written - filled);
			if (isPrefix && part.length < chunk.length) {
				return { kind: 'too_long' };
			}
			trailer.push(...chunk.subarray(part.length));
			while (part.length > 0) {
				const fitting = part.subarray(0, WRITE_BYTES - filled);
				buffer.set(fitting, filled);
				filled += fitting.length;
				part = part.subarray(fitting.length);
				if (filled === WRITE_BYTES) {
					await flush();
				}
			}
			releaseBytes(chunk);
		}
		await flush();
		if (isPrefix && body.readableEnded) {
			return { kind: 'prefix' };
		}
		if (trailer.length < SNAPSHOT_CHECKSUM_BYTES) {
			return { kind: 'interrupted', error: failure.error ?? new Error('the request ended early') };
		}
		return { kind: Buffer.from(trailer).readUInt32BE(0) === this.#checksum ? 'verified' : 'mismatch' };
	}
}

/** Ends at a network error instead of throwing it, so that the caller can distinguish it from a disk error. */
async function* untilBroken(body: Readable, failure: { error?: unknown }): AsyncGenerator<Uint8Array> {
	if (body.destroyed) {
		return;
	}
	try {
		// The stream's own iterator would pause the socket after each chunk, and copy the chunks that it has buffered.
		for await (const [chunk] of on(body, 'data', { close: ['end', 'close'], highWaterMark: QUEUED_CHUNKS_MAX })) {
			yield chunk;
		}
	} catch (error) {
		failure.error = error;
		return;
	}
}
