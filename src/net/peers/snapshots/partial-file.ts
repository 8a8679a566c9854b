/** The file of a snapshot that is being received, possibly in several requests. It keeps the length and CRC-32 of what has been written. */
import { type FileHandle, open } from 'node:fs/promises';
import { releaseBytes } from '../../../base/large-bytes.ts';
import { crc32 } from '../../../storage/fs/crc32.ts';
import { PeriodicFsync } from '../../../storage/fs/periodic-fsync.ts';
import type { ReportProgress } from '../../../storage/fs/snapshot-progress.ts';
import { SNAPSHOT_CHECKSUM_BYTES } from './sender.ts';

/** The socket's small chunks are collected into writes of this size, because each write is a round trip to the thread pool. */
const WRITE_BYTES = 2 ** 20;

export type Appended = { readonly kind: 'verified' | 'mismatch' } | { readonly kind: 'interrupted'; readonly error: unknown };

export class PartialFile {
	readonly path: string;
	readonly #size: number;
	readonly #report: ReportProgress;
	#written = 0;
	#checksum = 0;

	constructor(path: string, size: number, report: ReportProgress) {
		this.path = path;
		this.#size = size;
		this.#report = report;
	}

	get written(): number {
		return this.#written;
	}

	/**
	 * `body` is the rest of the file, followed by the checksum of the whole file. Its chunks are freed as they are consumed. Throws on a disk error,
	 * after which the file is unusable.
	 */
	async append(body: AsyncIterable<Uint8Array>): Promise<Appended> {
		const handle = await open(this.path, 'a', 0o600);
		const fsyncs = new PeriodicFsync(() => handle.datasync());
		try {
			const appended = await this.#copy(body, handle, fsyncs);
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

	async #copy(body: AsyncIterable<Uint8Array>, handle: FileHandle, fsyncs: PeriodicFsync): Promise<Appended> {
		const buffer = Buffer.allocUnsafe(WRITE_BYTES);
		let filled = 0;
		const flush = async (): Promise<void> => {
			const bytes = buffer.subarray(0, filled);
			filled = 0;
			await handle.writeFile(bytes);
			this.#checksum = crc32(bytes, this.#checksum);
			this.#written += bytes.length;
			this.#report(this.#written, this.#size);
			await fsyncs.wrote(bytes.length);
		};
		const trailer: number[] = [];
		const failure: { error?: unknown } = {};
		for await (const chunk of untilBroken(body, failure)) {
			let part = chunk.subarray(0, this.#size - this.#written - filled);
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
		if (trailer.length < SNAPSHOT_CHECKSUM_BYTES) {
			return { kind: 'interrupted', error: failure.error ?? new Error('the request ended early') };
		}
		return { kind: Buffer.from(trailer).readUInt32BE(0) === this.#checksum ? 'verified' : 'mismatch' };
	}
}

/** Ends at a network error instead of throwing it, so that the caller can distinguish it from a disk error. */
async function* untilBroken(body: AsyncIterable<Uint8Array>, failure: { error?: unknown }): AsyncGenerator<Uint8Array> {
	try {
		yield* body;
	} catch (error) {
		failure.error = error;
		return;
	}
}
