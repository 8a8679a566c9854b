/**
 * Receives snapshots from other members. It streams the body to <directory>/<name>.part, verifies the length and CRC-32, fsyncs, and only then
 * renames the file. There is one transfer at a time. If its connection breaks, the file is kept for a limited time, and only a request with the same
 * transfer ID and metadata can continue it (sender.ts).
 * A prefix, the start of a file that the sender is still writing, is kept and continued in the same way.
 */
import { mkdir, readdir, rename, rm, statfs } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { type Slot, toIndex, toTerm } from '../../../base/brand.ts';
import { FatalError } from '../../../base/exit-codes.ts';
import { type Metric, refusedSnapshots } from '../../../base/metric.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { Logger } from '../../../protocol/interfaces/logger.ts';
import type { IncomingSnapshot } from '../../../protocol/interfaces/peer-links.ts';
import type { ArrivingSnapshot } from '../../../protocol/interfaces/store-environment.ts';
import { fsyncDirectoryAsync } from '../../../storage/fs/durable-files.ts';
import { freeBytesOf, isDiskFull } from '../../../storage/fs/full-disk.ts';
import { removeGradually } from '../../../storage/fs/remove-gradually.ts';
import { logProgress } from '../../../storage/fs/snapshot-progress.ts';
import { refuse, SNAPSHOT_PREFIX_PATH } from '../server.ts';
import { PartialFile } from './partial-file.ts';
import { SNAPSHOT_CHECKSUM_BYTES, SNAPSHOT_HEADERS } from './sender.ts';

const UNFINISHED = '.part';
const FINISHED = '.snapshot';
/** The disk must hold both the file and the store that is built from it. */
const COPIES = 2;
const CONFLICT = 409;
const INSUFFICIENT_STORAGE = 507;

export interface SnapshotReceiverOptions {
	readonly directory: string;
	readonly stallMilliseconds: number;
	/** How long an interrupted transfer can be resumed. */
	readonly keepMilliseconds: number;
	readonly logger: Logger;
	readonly arriving: (file: ArrivingSnapshot) => void;
	readonly arrived: (arrival: IncomingSnapshot) => void;
}

/** The snapshot's metadata from the request headers. `size` is that of the whole file, without the checksum. For a prefix, it is an upper bound. */
type Announced = Omit<IncomingSnapshot, 'path'> & {
	readonly size: number;
	readonly id: string;
	readonly offset: number;
	readonly isPrefix: boolean;
};
type Refusal = { readonly status: number; readonly reason: string };

interface Transfer {
	announced: Announced;
	readonly file: PartialFile;
	/** A complete transfer is remembered, because the sender may not have received the response. */
	isComplete: boolean;
}

export class SnapshotReceiver {
	readonly #options: SnapshotReceiverOptions;
	#transfer: Transfer | null = null;
	/** The newest upload, until it ends. */
	#upload: { readonly request: IncomingMessage; readonly leaderTerm: number } | null = null;
	/** Settles when all steps so far have ended. Steps run one at a time, so that two requests never write to the same file. */
	#steps: Promise<void> = Promise.resolve();
	#expiry: NodeJS.Timeout | undefined;
	#count = 0;
	#refusedForSpace = 0;

	private constructor(options: SnapshotReceiverOptions) {
		this.#options = options;
	}

	/** Deletes the snapshots that a previous process left behind, because Raft in this process was never notified of them. */
	static async open(options: SnapshotReceiverOptions): Promise<SnapshotReceiver> {
		const { directory } = options;
		try {
			await mkdir(directory, { recursive: true, mode: 0o700 });
			for (const name of await readdir(directory)) {
				if (name.endsWith(UNFINISHED) || name.endsWith(FINISHED)) {
					await rm(join(directory, name), { force: true });
				}
			}
		} catch (cause) {
			throw new FatalError('data_dir_unusable', `${directory}: cannot delete old snapshots: ${String(cause)}`, { cause });
		}
		return new SnapshotReceiver(options);
	}

	/** Handles an upload (POST) or a query for the offset (GET). */
	receive(from: Slot, request: IncomingMessage, response: ServerResponse): Promise<void> {
		if (request.method === 'GET') {
			return this.#reportOffset(from, request, response);
		}
		const announced = announcement(from, request);
		if ('status' in announced || announced.leaderTerm < (this.#upload?.leaderTerm ?? this.#unfinished?.announced.leaderTerm ?? 0)) {
			const superseded = { status: CONFLICT, reason: 'the leader of a later term is sending a snapshot' };
			this.#reject(from, request, response, 'status' in announced ? announced : superseded);
			return Promise.resolve();
		}
		this.#upload?.request.destroy();
		this.#upload = { request, leaderTerm: announced.leaderTerm };
		request.setTimeout(this.#options.stallMilliseconds, () => request.destroy());
		return this.#enqueue(() => this.#serveUpload(announced, request, response));
	}

	metrics(): Metric {
		return refusedSnapshots(this.#refusedForSpace);
	}

	/** A partial file is left for the next startup to delete. */
	close(): void {
		clearTimeout(this.#expiry);
		this.#upload?.request.destroy();
	}

	get #unfinished(): Transfer | null {
		return this.#transfer?.isComplete === false ? this.#transfer : null;
	}

	#enqueue(step: () => Promise<void> | void): Promise<void> {
		this.#steps = this.#steps.then(step);
		return this.#steps;
	}

	async #reportOffset(from: Slot, request: IncomingMessage, response: ServerResponse): Promise<void> {
		const id = request.headers[SNAPSHOT_HEADERS.id.toLowerCase()];
		const find = (): Transfer | null => (this.#transfer?.announced.from === from && this.#transfer.announced.id === id ? this.#transfer : null);
		if (find() !== null) {
			// The sender has given up its connection, which may still appear open here.
			this.#upload?.request.destroy();
			await this.#steps;
		}
		const transfer = find();
		const offset = transfer === null ? 0 : transfer.file.written + (transfer.isComplete ? SNAPSHOT_CHECKSUM_BYTES : 0);
		response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8', Connection: 'close' }).end(String(offset));
	}

	async #serveUpload(announced: Announced, request: IncomingMessage, response: ServerResponse): Promise<void> {
		const { from } = announced;
		clearTimeout(this.#expiry);
		try {
			const refusal = await this.#store(announced, request);
			if (refusal === null) {
				response.writeHead(200, { Connection: 'close' }).end();
			} else {
				this.#reject(from, request, response, refusal);
			}
		} catch (error) {
			const reason = reasonOf(error);
			this.#refusedForSpace += isDiskFull(error) ? 1 : 0;
			this.#options.logger.log('warn', 'failed to receive a snapshot', { from, reason });
			refuse(request, response, 500, reason);
		} finally {
			if (this.#upload?.request === request) {
				this.#upload = null;
				this.#expiry = setTimeout(() => void this.#enqueue(() => this.#drop()), this.#options.keepMilliseconds).unref();
			}
		}
	}

	#reject(from: Slot, request: IncomingMessage, response: ServerResponse, { status, reason }: Refusal): void {
		// The whole file follows a rejected prefix, and may be accepted because it is smaller than the upper bound.
		if (request.url !== SNAPSHOT_PREFIX_PATH) {
			this.#refusedForSpace += status === INSUFFICIENT_STORAGE ? 1 : 0;
			this.#options.logger.log('warn', 'rejected a snapshot', { from, reason });
		}
		refuse(request, response, status, reason);
	}

	/** Returns null once a prefix is stored, or once the whole file is stored and Raft has been notified. Throws after a network or disk error. */
	async #store(announced: Announced, request: IncomingMessage): Promise<Refusal | null> {
		const transfer = announced.offset === 0 ? await this.#begin(announced) : this.#resume(announced);
		if ('status' in transfer) {
			return transfer;
		}
		let isResumable = false;
		try {
			const appended = await transfer.file.append(request, announced);
			if (appended.kind === 'prefix') {
				isResumable = true;
				return null;
			}
			if (appended.kind === 'too_long') {
				return { status: 413, reason: `the snapshot is longer than the announced ${announced.size} bytes` };
			}
			if (appended.kind === 'interrupted') {
				isResumable = true;
				throw appended.error;
			}
			if (appended.kind === 'mismatch') {
				return { status: 422, reason: 'snapshot checksum mismatch' };
			}
			const path = finishedPathOf(transfer.file.path);
			await rename(transfer.file.path, path);
			await fsyncDirectoryAsync(this.#options.directory);
			transfer.isComplete = true;
			const { from, index, term, leaderTerm } = announced;
			this.#options.arrived({ from, index, term, leaderTerm, path });
			return null;
		} finally {
			if (!isResumable && !transfer.isComplete) {
				await this.#drop();
			}
		}
	}

	async #begin(announced: Announced): Promise<Transfer | Refusal> {
		const { directory, logger } = this.#options;
		const { index, term, from, size } = announced;
		await this.#drop();
		const free = freeBytesOf(await statfs(directory));
		if (COPIES * size > free) {
			const reason = `not enough disk space for a snapshot of ${size} bytes and the store that is built from it: ${free} bytes are free in ${directory}`;
			return { status: INSUFFICIENT_STORAGE, reason };
		}
		this.#count += 1;
		const path = join(directory, `${index}-${term}-from-${from}-${this.#count}${UNFINISHED}`);
		const file = new PartialFile(path, {
			report: logProgress(logger, 'still receiving a snapshot', index, () => performance.now()),
			created: () => this.#options.arriving({ partialPath: path, path: finishedPathOf(path) }),
		});
		this.#transfer = { announced, file, isComplete: false };
		return this.#transfer;
	}

	#resume(announced: Announced): Transfer | Refusal {
		const transfer = this.#unfinished;
		const fields = ['id', 'from', 'index', 'term', 'leaderTerm'] as const;
		if (transfer?.file.written === announced.offset && fields.every((field) => transfer.announced[field] === announced[field])) {
			const { size, isPrefix } = transfer.announced;
			if (isPrefix ? announced.size <= size : announced.size === size) {
				transfer.announced = announced;
				return transfer;
			}
		}
		return { status: CONFLICT, reason: `this transfer cannot be resumed at offset ${announced.offset}` };
	}

	/** Forgets the transfer, and deletes its file unless Raft has it. */
	async #drop(): Promise<void> {
		const path = this.#unfinished?.file.path;
		this.#transfer = null;
		if (path !== undefined) {
			await removeGradually(path).catch((error: unknown) =>
				this.#options.logger.log('warn', 'could not delete a snapshot file', { path, error: reasonOf(error) }),
			);
		}
	}
}

function finishedPathOf(partialPath: string): string {
	return `${partialPath.slice(0, -UNFINISHED.length)}${FINISHED}`;
}

function announcement(from: Slot, request: IncomingMessage): Announced | Refusal {
	const number = (name: string): number => {
		const text = request.headers[name.toLowerCase()];
		return typeof text === 'string' && /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
	};
	const index = number(SNAPSHOT_HEADERS.index);
	const term = number(SNAPSHOT_HEADERS.term);
	const leaderTerm = number(SNAPSHOT_HEADERS.leaderTerm);
	const isPrefix = request.url === SNAPSHOT_PREFIX_PATH;
	const length = isPrefix ? number(SNAPSHOT_HEADERS.bytesMax) + SNAPSHOT_CHECKSUM_BYTES : number('Content-Length');
	const isValid = [index, term, leaderTerm, length].every((value) => Number.isSafeInteger(value) && value > 0);
	if (!isValid || term > leaderTerm || length < SNAPSHOT_CHECKSUM_BYTES) {
		return { status: 400, reason: 'missing or invalid snapshot index, term, leader term or length' };
	}
	const id = request.headers[SNAPSHOT_HEADERS.id.toLowerCase()];
	const offset = number(SNAPSHOT_HEADERS.offset);
	const size = offset + length - SNAPSHOT_CHECKSUM_BYTES;
	if (typeof id !== 'string' || !Number.isSafeInteger(size)) {
		return { status: 400, reason: 'missing or invalid snapshot transfer ID or offset' };
	}
	return {
		from,
		index: toIndex(index),
		term: toTerm(term),
		leaderTerm: toTerm(leaderTerm),
		size,
		id,
		offset,
		isPrefix,
	};
}
