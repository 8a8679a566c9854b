/** Limits the password hashes or signature checks that an API worker runs at a time. Further jobs wait, in the order of their arrival. */
import { WORKER_REQUESTS_MAX } from '../../base/limits.ts';

/** Only large jobs count toward the limit on bytes, so that a few huge passwords cannot keep ordinary logins out of the queue. */
const SMALL_JOB_BYTES_MAX = 2_048;
const LARGE_JOBS_BYTES_MAX = 8 * 2 ** 20;

export class JobQueue {
	readonly #runningMax: number;
	readonly #waiting: (() => void)[] = [];
	#running = 0;
	#largeBytes = 0;

	constructor(runningMax: number) {
		this.#runningMax = runningMax;
	}

	/** `bytes` is the size of the input that the job holds while it waits. */
	async run<Result>(bytes: number, job: () => Promise<Result>): Promise<Result | 'full'> {
		const largeBytes = bytes > SMALL_JOB_BYTES_MAX ? bytes : 0;
		if (this.#running < this.#runningMax) {
			this.#running += 1;
		} else if (this.#waiting.length >= WORKER_REQUESTS_MAX || this.#largeBytes + largeBytes > LARGE_JOBS_BYTES_MAX) {
			return 'full';
		} else {
			this.#largeBytes += largeBytes;
			await new Promise<void>((start) => this.#waiting.push(start));
			this.#largeBytes -= largeBytes;
		}
		try {
			return await job();
		} finally {
			this.#startNext();
		}
	}

	#startNext(): void {
		const start = this.#waiting.shift();
		if (start === undefined) {
			this.#running -= 1;
		} else {
			start();
		}
	}
}
