/**
 * Schedules the long reads of one API worker, round-robin by connection. A long read is split into pages of bounded size. Only one page is read per
 * time slice, so other work can run between any two pages. Small reads are scheduled in response-scheduler.ts.
 */
import { assert } from '../../base/assert.ts';
import { READS_DEFERRED_MAX } from '../../base/limits.ts';
import type { ServicePorts } from '../grpc/service-context.ts';
import { ConnectionQueues } from './connection-queues.ts';

export interface LongRead {
	readonly connection: object;
	/** Reads one page. Returns false if the read has ended or is blocked. A blocked read is passed to `add` again when it can continue. */
	page(): boolean;
	/** True if the read was canceled. `page` then only releases its resources. */
	readonly isOver: boolean;
	/** True while the read must not start yet. The scheduler polls this flag. */
	readonly mustWait?: boolean;
}

/** The poll interval for reads that must wait. */
const WAIT_MILLISECONDS = 10;

export class LongReads {
	readonly #later: ServicePorts['later'];
	readonly #activeMax: number;
	readonly #active = new ConnectionQueues<LongRead>();
	readonly #waiting = new ConnectionQueues<LongRead>();
	#isScheduled = false;

	/** `activeMax` limits the reads that have started. It is needed only for reads that hold their response in memory. */
	constructor(later: ServicePorts['later'], activeMax = READS_DEFERRED_MAX) {
		assert(activeMax > 0, 'the limit on long reads is not positive');
		this.#later = later;
		this.#activeMax = activeMax;
	}

	/** Returns false if too many reads are waiting. */
	add(read: LongRead): boolean {
		if (this.#waiting.size >= READS_DEFERRED_MAX) {
			return false;
		}
		this.#waiting.add(read);
		this.#schedule(0);
		return true;
	}

	#schedule(milliseconds: number): void {
		if (!this.#isScheduled) {
			this.#isScheduled = true;
			this.#later(milliseconds, () => this.#runSlice());
		}
	}

	#runSlice(): void {
		this.#isScheduled = false;
		this.#begin();
		const read = this.#active.take(() => true);
		if (read?.page() === true) {
			this.#active.add(read);
		}
		if (this.#active.size + this.#waiting.size > 0) {
			this.#schedule(read === null ? WAIT_MILLISECONDS : 0);
		}
	}

	/** Starts waiting reads, oldest first for each connection. */
	#begin(): void {
		for (const read of this.#waiting.removeEnded(({ isOver }) => isOver)) {
			assert(!read.page(), 'a canceled read requested another page');
		}
		for (let read = this.#next(); read !== null; read = this.#next()) {
			this.#active.add(read);
		}
	}

	#next(): LongRead | null {
		return this.#active.size < this.#activeMax ? this.#waiting.take(({ mustWait }) => mustWait !== true) : null;
	}
}
