/**
 * Reserves the memory for the response to one Range call, in the client's share of the proxy's output pool. The size is known only once the response
 * begins. If no memory is free then, the read is *deferred*: it is canceled, and sent again after the reservation. Pausing it instead would keep a
 * page on the member, in the one share that all clients of the proxy have there, and the two pools could wait for each other.
 *
 * A call reserves once, and keeps its window until the client has the response. A holder therefore never waits for this pool.
 */
import { CODES } from '../../base/error-codes.ts';
import { SMALL_MESSAGE_BYTES_MAX } from '../../base/limits.ts';
import type { MemoryPool, PoolAccount } from '../../protocol/interfaces/memory-pool.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { type ArrivingResponse, RelayedMessage } from './relayed-message.ts';

/** A response up to this size is collected whole, as the read cache requires. */
export const WINDOW_BYTES_MIN = 2 ** 20;
export const WINDOW_BYTES_MAX = 32 * 2 ** 20;
/** A window is this fraction of the connection's cap, so that a client can receive several lists at once. */
const WINDOW_FRACTION = 1 / 4;
/** A whole response waits for no more than this fraction of the pool, because a busy pool may never have more free. The rest is charged. */
const WHOLE_FRACTION = 1 / 2;

export class RangeMemory {
	/** True if the read is sent through its client's throttle (range-reads.ts). */
	isThrottled = false;
	isRecalled = false;
	readonly #pool: MemoryPool;
	readonly #call: RpcCall;
	readonly #mayRelay: boolean;
	/** Null until a large response begins. */
	#account: PoolAccount | null = null;
	#relay: RelayedMessage | null = null;
	#deferral: Promise<void> | null = null;
	#isPaced = false;
	#onReleased: (() => void) | null = null;

	/** `mayRelay` is false if the response must be translated, which needs all of it. */
	constructor(pool: MemoryPool, call: RpcCall, mayRelay: boolean) {
		this.#pool = pool;
		this.#call = call;
		this.#mayRelay = mayRelay;
	}

	/** Null unless the read was deferred. Resolves once the memory is reserved, or the call is over. */
	get deferral(): Promise<void> | null {
		return this.#deferral;
	}

	/** True if the response exceeds its window, so that the client will set the pace of the upstream call. */
	get isPaced(): boolean {
		return this.#isPaced;
	}

	/** Returns true if the read belongs to this client connection, and must be canceled because that is now throttled. */
	maybeRecall(connection: object): boolean {
		this.isRecalled = !this.isThrottled && this.#account === null && connection === this.#call.connection;
		return this.isRecalled;
	}

	/** Decides how a response is received. `mayPace` is false if its connection can take no further call that waits for a client. */
	admit(response: ArrivingResponse, mayPace: boolean): RelayedMessage | 'whole' | 'deferred' {
		if (!this.#mayRelay || response.bytes <= WINDOW_BYTES_MIN) {
			return this.admitWhole(response.bytes) ? 'whole' : 'deferred';
		}
		const share = this.#pool.shareOf(this.#call.connection);
		const affordableBytes = (): number => Math.min(WINDOW_BYTES_MAX, Math.max(WINDOW_BYTES_MIN, Math.floor(WINDOW_FRACTION * share.capBytes)));
		const windowBytes = Math.min(response.bytes, affordableBytes());
		this.#isPaced = windowBytes < response.bytes;
		const account = this.#account ?? this.#reserve(windowBytes, mayPace || !this.#isPaced);
		this.#relay = account === null ? null : new RelayedMessage(response, account, affordableBytes);
		return this.#relay ?? 'deferred';
	}

	/** Returns false if the read is deferred. That happens only once: a repeated read is admitted even if its response has grown. */
	admitWhole(bytes: number): boolean {
		if (bytes <= SMALL_MESSAGE_BYTES_MAX) {
			return true;
		}
		const account = this.#account ?? this.#reserve(Math.min(bytes, Math.floor(WHOLE_FRACTION * this.#pool.bytesMax)), true);
		account?.charge(bytes - account.bytes);
		return account !== null;
	}

	/** Must be called before the response is sent. */
	releaseWhenSent(): void {
		if (this.#call.isOver) {
			this.release();
		} else if (this.#account !== null) {
			this.#account.awaitClient();
			this.#call.onSent(() => this.release());
		}
	}

	release(): void {
		this.#account?.close();
		this.#onReleased?.();
	}

	/** May be called once, before the response is sent. */
	released(): Promise<void> {
		return new Promise((resolve) => {
			this.#onReleased = resolve;
		});
	}

	/** Returns null if the read is deferred. */
	#reserve(bytes: number, mayProceed: boolean): PoolAccount | null {
		const call = this.#call;
		let wake = (): void => {};
		const woken = new Promise<void>((resolve) => {
			wake = resolve;
		});
		const evict = (): void => {
			this.#relay?.fail(CODES.stream_evicted.code);
			call.fail(CODES.stream_evicted.grpc, CODES.stream_evicted.text);
			wake();
		};
		this.#account = this.#pool.open({ connection: call.connection, remoteAddress: call.remoteAddress, evict });
		const isReserved = !call.isOver && this.#account.reserve(bytes, wake);
		if (isReserved && mayProceed) {
			return this.#account;
		}
		this.#deferral = isReserved || call.isOver ? Promise.resolve() : woken;
		call.onCanceled?.(wake);
		return null;
	}
}
