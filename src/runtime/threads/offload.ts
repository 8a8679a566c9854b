/**
 * Thread pools for work that must not block an actor. The main thread owns the pools. A job is plain data and runs on a stateless thread, which
 * starts on first use. Snapshot exports hold a read transaction and run one at a time. Snapshots for other members have their own thread, and so does
 * password hashing: neither waits for an export, and password guessing cannot use more than one core. All queues are bounded.
 */
import { reasonOf } from '../../base/reason.ts';
import type { OffloadJob, OffloadResult } from '../../protocol/offload-jobs.ts';
import { openThreadPool, type ThreadPool, workerUrl } from './thread-pool.ts';

const EXPORTS = { name: 'snapshot exports', jobsMax: 16 };
/** Each API worker submits one job at a time, so this must be at least the maximum number of workers. */
const PASSWORDS = { name: 'password hashes', jobsMax: 64 };

export class OffloadPool {
	readonly #exports = new SerialPool();
	/** The store actor submits one snapshot at a time. */
	readonly #snapshots = new SerialPool();
	readonly #passwords = new SerialPool();

	/** Never rejects. */
	async run(job: OffloadJob): Promise<OffloadResult> {
		if (job.kind === 'write_snapshot') {
			return this.#snapshots.run(job);
		}
		return job.kind === 'export_snapshot' ? this.#exports.run(job, EXPORTS) : this.#passwords.run(job, PASSWORDS);
	}

	/** Waits for the pending jobs. No new jobs may be submitted. */
	async close(): Promise<void> {
		await Promise.all([this.#exports.close(), this.#snapshots.close(), this.#passwords.close()]);
	}

	async terminate(): Promise<void> {
		await Promise.all([this.#exports.terminate(), this.#snapshots.terminate(), this.#passwords.terminate()]);
	}
}

/** A thread that runs jobs sequentially. */
class SerialPool {
	#pool: ThreadPool | null = null;
	/** Settles when all jobs submitted so far are done. */
	#last: Promise<unknown> = Promise.resolve();
	#pending = 0;

	async run(job: OffloadJob, queue: typeof EXPORTS | null = null): Promise<OffloadResult> {
		if (queue !== null && this.#pending >= queue.jobsMax) {
			return { ok: false, reason: `too many pending ${queue.name} (${queue.jobsMax})` };
		}
		this.#pending += 1;
		const done = this.#last.then(() => this.#do(job));
		this.#last = done;
		const result = await done;
		this.#pending -= 1;
		return result;
	}

	async close(): Promise<void> {
		await this.#last;
		await this.#pool?.close();
	}

	async terminate(): Promise<void> {
		await this.#pool?.destroy();
	}

	async #do(job: OffloadJob): Promise<OffloadResult> {
		try {
			this.#pool ??= this.#open();
			return (await this.#pool.run(job)) as OffloadResult;
		} catch (error) {
			return { ok: false, reason: reasonOf(error) };
		}
	}

	#open(): ThreadPool {
		const pool = openThreadPool(workerUrl('offload'));
		// A thread can also fail outside a job, as when it starts without free file descriptors. The next job then opens a new pool.
		pool.on('error', () => {
			if (this.#pool === pool) {
				this.#pool = null;
				void pool.destroy();
			}
		});
		return pool;
	}
}
