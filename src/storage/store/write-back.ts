/**
 * Writes the pages of the store's LMDB commits to the disk gradually. Otherwise a checkpoint's fsync would queue all of them ahead of the WAL, which
 * takes seconds on a disk with an IOPS limit. Durability never depends on this file: the fsync writes whatever is left.
 *
 * Each *pass* writes the pages that were committed since the previous pass began. base/jobs/write-pace.ts decides how fast.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { HARMLESS_REQUESTS, WritePace, type WriteProgress } from '../../base/jobs/write-pace.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { RangeWriter } from '../fs/range-writer.ts';
import type { LmdbEngine } from '../lmdb/engine.ts';
import { type MetaPage, readNewerMetaPage } from '../lmdb/meta-page.ts';
import { PAGE_BYTES } from '../lmdb/views.ts';
import { asFreeListFault, findWrittenPages, type PageRun } from '../lmdb/written-pages.ts';
import { runJob } from './jobs.ts';

export interface WriteBackPorts {
	readonly dataFile: string;
	/** For reading the data file. */
	readonly descriptor: number;
	readonly engine: LmdbEngine;
	readonly executor: Executor;
	readonly logger: Logger;
	/** No pass runs while this is true, because the store is waiting for checkpoints to release space. */
	readonly isSpaceLow: () => boolean;
}

/** Cloud disks count a request of up to 256 KiB as one operation. */
const REQUEST_PAGES_MAX = 64;
/** A pass begins this long after a commit, so that frequent commits share one. */
const DELAY_MILLISECONDS = 50;
/** Under constant commits, a checkpoint waits for at most this many passes. */
const CHECKPOINT_PASSES_MAX = 8;

export class WriteBack {
	readonly #ports: WriteBackPorts;
	readonly #writer: RangeWriter;
	/** The last commit that needs no further pass. Invariant: a checkpoint pins this commit or an older one. Null until the first checkpoint. */
	#written: { readonly meta: MetaPage; readonly committedAt: number } | null = null;
	#committedAt = 0;
	#committedPages = 0;
	#timer: NodeJS.Timeout | null = null;
	/** The latest pass or checkpoint. Each waits for the previous one, and a failure rejects all later ones. */
	#last: Promise<unknown> = Promise.resolve();
	#pace: WritePace | null = null;
	#isStopped = false;

	constructor(ports: WriteBackPorts) {
		this.#ports = ports;
		this.#writer = new RangeWriter(ports.dataFile);
		ports.engine.onCommit = (bytes) => this.#committed(bytes);
	}

	get isBehind(): boolean {
		return this.#pace?.isBehind(this.#progress) === true;
	}

	/** Must be called while a checkpoint is pinned, if all commits are on the disk or are about to be fsynced. */
	skipToLatest(): void {
		this.#written = { meta: this.#readLatest(), committedAt: this.#committedAt };
	}

	/** Resolves when little is left for a checkpoint's fsync, which must follow. */
	drain(): Promise<unknown> {
		return this.#enqueue(async () => {
			let passes = 0;
			while (passes < CHECKPOINT_PASSES_MAX && (await this.#maybeRunPass())) {
				passes += 1;
			}
			if (!this.#isStopped) {
				this.skipToLatest();
			}
		});
	}

	close(): void {
		this.#isStopped = true;
		clearTimeout(this.#timer ?? undefined);
		const close = (): void => this.#writer.close();
		void this.#last.then(close, close);
	}

	get #progress(): WriteProgress {
		const committed = this.#committedPages;
		return { milliseconds: performance.now(), committed, dirtied: committed + this.#ports.engine.deferredBytes / PAGE_BYTES };
	}

	#readLatest(): MetaPage {
		return readNewerMetaPage(this.#ports.descriptor, this.#ports.dataFile);
	}

	#enqueue(work: () => Promise<unknown>): Promise<unknown> {
		this.#last = this.#last.then(work);
		return this.#last;
	}

	#committed(bytes: number): void {
		this.#committedAt = performance.now();
		this.#committedPages += bytes / PAGE_BYTES;
		if (this.#timer === null && !this.#isStopped) {
			this.#timer = setTimeout(() => runJob(this.#ports.executor, () => this.#runScheduledPass()), DELAY_MILLISECONDS).unref();
		}
	}

	async #runScheduledPass(): Promise<void> {
		await this.#enqueue(() => {
			this.#timer = null;
			return this.#maybeRunPass();
		});
	}

	/** Resolves to false if there was too little to write. */
	async #maybeRunPass(): Promise<boolean> {
		const written = this.#written;
		if (written === null || this.#isStopped || this.#ports.isSpaceLow()) {
			return false;
		}
		const requests = this.#requestsSince(written.meta);
		if (requests.length <= HARMLESS_REQUESTS) {
			return false;
		}
		this.skipToLatest();
		const sizes = requests.map(({ lo, hi }) => hi - lo);
		const pace = new WritePace(sizes, this.#committedAt - written.committedAt, this.#progress);
		this.#pace = pace;
		while (!pace.isDone && !this.#isStopped) {
			const step = pace.beginStep(this.#progress);
			await this.#write(requests.slice(step.lo, step.hi));
			const milliseconds = pace.endStep(step, this.#progress);
			if (milliseconds > 0) {
				await pause(milliseconds);
			}
		}
		this.#pace = null;
		// A sweep that has waited for this pass continues in the actor's next iteration.
		this.#ports.executor.run(() => {});
		return true;
	}

	/** One call for all requests is cheapest, but also writes any pages of later commits that lie between them. A small step avoids that. */
	async #write(requests: readonly PageRun[]): Promise<void> {
		const hasLaterCommits = this.#committedAt !== this.#written?.committedAt;
		const all = { lo: (requests[0] as PageRun).lo, hi: (requests.at(-1) as PageRun).hi };
		for (const { lo, hi } of hasLaterCommits && requests.length < HARMLESS_REQUESTS ? requests : [all]) {
			const isSupported = await this.#writer.write({ offset: lo * PAGE_BYTES, bytes: (hi - lo) * PAGE_BYTES });
			if (!isSupported) {
				// Only Linux has the call.
				const level = process.platform === 'linux' ? 'warn' : 'debug';
				this.#ports.logger.log(level, "sync_file_range is refused or unavailable; the store's checkpoints may delay writes on a slow disk");
				this.#isStopped = true;
				return;
			}
		}
	}

	#requestsSince(before: MetaPage): readonly PageRun[] {
		const { descriptor, dataFile } = this.#ports;
		try {
			return findWrittenPages(descriptor, { before, after: this.#readLatest() }).flatMap(splitIntoRequests);
		} catch (error) {
			throw asFreeListFault(error, dataFile);
		}
	}
}

function splitIntoRequests(run: PageRun): readonly PageRun[] {
	const requests: PageRun[] = [];
	for (let { lo } = run; lo < run.hi; lo += REQUEST_PAGES_MAX) {
		requests.push({ lo, hi: Math.min(run.hi, lo + REQUEST_PAGES_MAX) });
	}
	return requests;
}
