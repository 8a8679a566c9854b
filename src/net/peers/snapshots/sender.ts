/**
 * Streams a snapshot file to a member with POST /raft/snapshot. The body is the file from an offset on, followed by the four-byte CRC-32 of the whole
 * file. One chunk is in memory.
 *
 * Each transfer has a random ID. After a broken connection, GET /raft/snapshot/offset with that ID returns the number of body bytes that the member has, and
 * the next POST starts there. A member that cannot resume responds with 404, and is sent the same file from its start.
 */
import { randomUUID } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { copyBytes } from '../../../base/bytes.ts';
import { backoffMs } from '../../../base/duration.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { Logger } from '../../../protocol/interfaces/logger.ts';
import type { OutgoingSnapshot } from '../../../protocol/interfaces/peer-links.ts';
import { crc32 } from '../../../storage/fs/crc32.ts';
import { logProgress, type ReportProgress } from '../../../storage/fs/snapshot-progress.ts';
import { fetchText, type PeerRefusal, type PeerRequest, postStream } from '../http-client.ts';
import { SNAPSHOT_OFFSET_PATH } from '../server.ts';
import type { PeerTiming } from '../timing.ts';
import { SendPacer } from './send-pacer.ts';

export const SNAPSHOT_HEADERS = {
	index: 'X-Raft-Snapshot-Index',
	term: 'X-Raft-Snapshot-Term',
	leaderTerm: 'X-Raft-Leader-Term',
	id: 'X-Raft-Snapshot-Id',
	offset: 'X-Raft-Snapshot-Offset',
} as const;
export const SNAPSHOT_CHECKSUM_BYTES = 4;

export interface SnapshotSenderPorts {
	/** Returns the request for the member's URL with this number. The numbers wrap around. */
	readonly request: (urlNumber: number) => PeerRequest;
	readonly timing: PeerTiming;
	/** 0 means no limit. */
	readonly bytesPerSecond: number;
	readonly logger: Logger;
	readonly signal: AbortSignal;
}

const CHUNK_BYTES = 2 ** 20;
/** The transfer fails once a reachable member has gained nothing from this many attempts, for example because it cannot write the file. */
const FRUITLESS_ATTEMPTS_MAX = 5;
const NOT_FOUND = 404;

/** Returns true once the member has fsynced the snapshot. The local file is not deleted. `to` is the member's ID. */
export async function sendSnapshotFile(file: OutgoingSnapshot, to: string, ports: SnapshotSenderPorts): Promise<boolean> {
	let handle: FileHandle | null = null;
	try {
		handle = await open(file.path, 'r');
		const { size } = await handle.stat();
		return await new OutgoingTransfer({ ...file, handle, size }, to, ports).run();
	} catch (error) {
		ports.logger.log('warn', 'failed to send a snapshot', { to, reason: reasonOf(error) });
		return false;
	} finally {
		await handle?.close();
	}
}

type OpenSnapshot = OutgoingSnapshot & { readonly handle: FileHandle; readonly size: number };

class OutgoingTransfer {
	readonly #file: OpenSnapshot;
	readonly #to: string;
	readonly #ports: SnapshotSenderPorts;
	readonly #id = randomUUID();
	readonly #report: ReportProgress;
	/** The CRC-32 of the file's first #checksummed bytes. It carries over between attempts, so that resuming does not read the file again. */
	#checksum = 0;
	#checksummed = 0;
	#urlNumber = 0;

	constructor(file: OpenSnapshot, to: string, ports: SnapshotSenderPorts) {
		this.#file = file;
		this.#to = to;
		this.#ports = ports;
		this.#report = logProgress(ports.logger, 'still sending a snapshot', file.index, () => performance.now());
	}

	/** The loop is bounded: each attempt either advances the member's offset or counts as fruitless, and only a new highest offset resets the count. */
	async run(): Promise<boolean> {
		const { logger, signal } = this.#ports;
		const { size, index } = this.#file;
		let [offset, highest, fruitless] = [0, 0, 0];
		for (;;) {
			const refusal = await this.#post(offset);
			if (refusal === null) {
				return true;
			}
			logger.log('warn', 'failed to send a snapshot', { to: this.#to, url: this.#request().url, reason: refusal.reason });
			const received = refusal.status === null && !signal.aborted ? await this.#awaitOffset() : null;
			if (received === size + SNAPSHOT_CHECKSUM_BYTES) {
				// Only the response was lost.
				return true;
			}
			if (received === null || received > this.#checksummed) {
				return false;
			}
			fruitless = received > highest ? 0 : fruitless + (received > offset ? 0 : 1);
			if (fruitless >= FRUITLESS_ATTEMPTS_MAX) {
				return false;
			}
			offset = received;
			highest = Math.max(highest, offset);
			logger.log('info', 'resuming a snapshot transfer', { to: this.#to, index, offset, 'total-bytes': size });
		}
	}

	#request(): PeerRequest {
		const request = this.#ports.request(this.#urlNumber);
		return { ...request, headers: { ...request.headers, [SNAPSHOT_HEADERS.id]: this.#id } };
	}

	#post(offset: number): Promise<PeerRefusal | null> {
		const request = this.#request();
		const { size, index, term, leaderTerm } = this.#file;
		const headers = {
			...request.headers,
			'Content-Type': 'application/octet-stream',
			'Content-Length': String(size - offset + SNAPSHOT_CHECKSUM_BYTES),
			[SNAPSHOT_HEADERS.index]: String(index),
			[SNAPSHOT_HEADERS.term]: String(term),
			[SNAPSHOT_HEADERS.leaderTerm]: String(leaderTerm),
			[SNAPSHOT_HEADERS.offset]: String(offset),
		};
		const { timing, signal } = this.#ports;
		return postStream({ ...request, headers, timeoutMilliseconds: timing.snapshotStallMilliseconds }, this.#read(offset), signal);
	}

	/** Tries the member's URLs in turn until one reports the offset. Returns null if the member rejects the query or stays unreachable. */
	async #awaitOffset(): Promise<number | null> {
		const { timing, signal } = this.#ports;
		const deadline = performance.now() + timing.snapshotResumeMilliseconds;
		let retries = 0;
		do {
			await sleep(backoffMs(retries++, timing.backoff), null, { signal });
			const response = await fetchText({ ...this.#request(), path: SNAPSHOT_OFFSET_PATH });
			if (response.ok) {
				return /^\d{1,16}$/.test(response.body) ? Number(response.body) : null;
			}
			if (response.status === NOT_FOUND) {
				return 0;
			}
			// A member that has just restarted responds with 503 until it knows its cluster.
			if (response.status !== null && response.status < 500) {
				return null;
			}
			this.#urlNumber += 1;
		} while (performance.now() < deadline);
		return null;
	}

	async *#read(offset: number): AsyncGenerator<Uint8Array> {
		const { handle, size } = this.#file;
		// A new buffer for each chunk would cause a full garbage collection for about every ten chunks.
		const chunk = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, size - offset));
		const pacer = new SendPacer(this.#ports.bytesPerSecond);
		for (let at = offset; at < size; ) {
			const milliseconds = pacer.delayOf(CHUNK_BYTES, performance.now());
			if (milliseconds > 0) {
				await sleep(milliseconds);
			}
			const { bytesRead } = await handle.read(chunk, 0, Math.min(chunk.length, size - at), at);
			if (bytesRead === 0) {
				throw new Error(`the snapshot file is truncated: read ${at} of ${size} bytes`);
			}
			if (at + bytesRead > this.#checksummed) {
				this.#checksum = crc32(chunk.subarray(this.#checksummed - at, bytesRead), this.#checksum);
				this.#checksummed = at + bytesRead;
			}
			at += bytesRead;
			this.#report(at, size);
			// The HTTP client does not wait until a short chunk is written, so such a chunk must not be overwritten.
			yield bytesRead === CHUNK_BYTES ? chunk : copyBytes(chunk.subarray(0, bytesRead));
		}
		const trailer = Buffer.alloc(SNAPSHOT_CHECKSUM_BYTES);
		trailer.writeUInt32BE(this.#checksum);
		yield trailer;
	}
}
