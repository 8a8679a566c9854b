/**
 * Spreads the reads of one API worker over time slices, round-robin by connection. A single response is never split. Without this, all reads that
 * become ready together would be served at once: disconnects would go unnoticed meanwhile, and responses to a stalled client would pile up in memory.
 */
import { CODES } from '../../base/error-codes.ts';
import { READ_SLICE_BYTES_MAX, READS_DEFERRED_MAX } from '../../base/limits.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { failWithCode, type ServicePorts } from '../grpc/service-context.ts';
import { ConnectionQueues } from './connection-queues.ts';

/** Sends the response and returns its size in bytes. */
export type Read = () => number;

type Call = Pick<RpcCall, 'connection' | 'isOver' | 'isBackedUp' | 'fail'>;

interface Deferred {
	readonly connection: object;
	readonly call: Call;
	readonly read: Read;
}

/** Smaller responses do not count toward a time slice's budget. */
const COUNTED_BYTES_MIN = 64 * 2 ** 10;
/** The retry interval for clients that have not read their earlier responses. */
const CLOGGED_MILLISECONDS = 10;

export class ResponseScheduler {
	readonly #later: ServicePorts['later'];
	readonly #deferred = new ConnectionQueues<Deferred>();
	#spent = 0;
	#isScheduled = false;

	constructor({ later }: Pick<ServicePorts, 'later'>) {
		this.#later = later;
	}

	/** Runs `read` now if the time slice has budget left and the client is keeping up. Otherwise defers it, and drops it if the call ends first. */
	run(call: Call, read: Read): void {
		if (this.#mayRun(call)) {
			this.#read(read);
		} else if (this.#deferred.size >= READS_DEFERRED_MAX) {
			failWithCode(call, CODES.too_many_requests.code);
		} else {
			this.#deferred.add({ connection: call.connection, call, read });
			this.#schedule(0);
		}
	}

	#mayRun(call: Call): boolean {
		return this.#spent < READ_SLICE_BYTES_MAX && !call.isBackedUp;
	}

	#read(read: Read): void {
		const bytes = read();
		if (bytes >= COUNTED_BYTES_MIN) {
			this.#spent += bytes;
			this.#schedule(0);
		}
	}

	#schedule(milliseconds: number): void {
		if (!this.#isScheduled) {
			this.#isScheduled = true;
			this.#later(milliseconds, () => this.#runSlice());
		}
	}

	#runSlice(): void {
		this.#isScheduled = false;
		this.#spent = 0;
		this.#deferred.removeEnded(({ call }) => call.isOver);
		for (let next = this.#next(); next !== null; next = this.#next()) {
			this.#read(next.read);
		}
		if (this.#deferred.size > 0) {
			this.#schedule(CLOGGED_MILLISECONDS);
		}
	}

	#next(): Deferred | null {
		return this.#spent < READ_SLICE_BYTES_MAX ? this.#deferred.take(({ call }) => this.#mayRun(call)) : null;
	}
}
