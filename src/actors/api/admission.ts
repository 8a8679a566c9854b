/**
 * Admission control for one API worker: limits the requests and bytes in flight, assigns request IDs and deadlines, and drains on shutdown.
 * Messages between actors have no backpressure, so a request over the limit is rejected here, or waits (waiting-proposals.ts), before it reaches another actor.
 */
import { assert } from '../../base/assert.ts';
import { type RequestId, toEarlyAckRequestId, toRequestId } from '../../base/brand.ts';
import { CODES } from '../../base/error-codes.ts';

export interface AdmissionOptions {
	readonly workerId: number;
	/** The request timeout: 5 s plus two election timeouts. */
	readonly requestTicks: number;
	/** Grace period for outstanding requests at shutdown. When it ends, they fail. */
	readonly drainTicks: number;
	readonly requestsMax: number;
	readonly bytesMax: number;
}

export class Admission {
	now = 0;
	readonly #options: AdmissionOptions;
	#requests = 0;
	#bytes = 0;
	#counter = 0;
	#drainDeadline: number | null = null;

	constructor(options: AdmissionOptions) {
		assert(options.requestTicks > 0, 'requestTicks must be positive');
		assert(options.requestsMax > 0 && options.bytesMax > 0, 'requestsMax and bytesMax must be positive');
		this.#options = options;
	}

	get fullness(): number {
		return Math.min(1, Math.max(this.#requests / this.#options.requestsMax, this.#bytes / this.#options.bytesMax));
	}

	get isDraining(): boolean {
		return this.#drainDeadline !== null;
	}

	get isDrainExpired(): boolean {
		return this.#drainDeadline !== null && this.#drainDeadline <= this.now;
	}

	get isDrained(): boolean {
		return this.isDraining && this.#requests === 0;
	}

	/** The deadline for a new request. It includes one extra tick, because the current tick has partly elapsed. */
	get deadline(): number {
		return this.now + this.#options.requestTicks + 1;
	}

	admittedAt(deadline: number): number {
		return deadline - this.#options.requestTicks - 1;
	}

	/** Counts a request until `release`. An exempt request may exceed the limit. Returns 0 or an error code. */
	admit(isExempt = false): number {
		if (this.isDraining) {
			return CODES.stopped.code;
		}
		if (!isExempt && this.#requests >= this.#options.requestsMax) {
			return CODES.too_many_requests.code;
		}
		this.reserve(0);
		return 0;
	}

	/**
	 * Counts the bytes of an admitted request, if the total stays within `share` of the limit. A request of any size also fits if the bytes in flight
	 * need only the rest of the limit. Steady small writes would otherwise starve a write that exceeds its share.
	 */
	takeBytes(bytes: number, share: number): boolean {
		const { bytesMax } = this.#options;
		const fits = this.#bytes <= (1 - share) * bytesMax || this.#bytes + bytes <= share * bytesMax;
		this.#bytes += fits ? bytes : 0;
		return fits;
	}

	/** Reserves capacity without checking the limits, so that clients cannot starve the worker's internal requests. */
	reserve(bytes: number): void {
		this.#requests += 1;
		this.#bytes += bytes;
	}

	release(bytes: number): void {
		this.#requests -= 1;
		this.#bytes -= bytes;
		assert(this.#requests >= 0 && this.#bytes >= 0, () => `released more than was reserved: ${this.#requests} requests, ${this.#bytes} bytes`);
	}

	nextId(isEarlyAck = false): RequestId {
		this.#counter += 1;
		return isEarlyAck ? toEarlyAckRequestId(this.#options.workerId, this.#counter) : toRequestId(this.#options.workerId, this.#counter);
	}

	/** Starts draining. Returns false if it had already started. */
	drain(): boolean {
		if (this.isDraining) {
			return false;
		}
		this.#drainDeadline = this.now + this.#options.drainTicks;
		return true;
	}
}
