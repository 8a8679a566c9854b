/**
 * Assembles the request messages of one gRPC call, and accounts for their memory. When the length of a large message arrives, its caller is
 * authenticated, and the message is reserved in the input pool (uploads.ts). All other buffered bytes count toward the limit of the call ledger.
 */
import { CODES, GRPC } from '../../../base/error-codes.ts';
import { SMALL_REQUEST_BYTES_MAX } from '../../../base/limits.ts';
import { UNAUTHENTICATED_CALLERS } from '../../../protocol/interfaces/memory-pool.ts';
import type { EarlyVerdict } from '../../../protocol/interfaces/rpc-engine.ts';
import type { GrpcMessageReader } from './grpc-message-reader.ts';
import type { BackloggedCall, StreamPorts } from './stream-ports.ts';
import type { Upload } from './uploads.ts';

export interface InputListener {
	/** If true, a message stays reserved until `close`. */
	readonly isUnary: boolean;
	authenticate(done: (verdict: EarlyVerdict) => void): void;
	message(bytes: Uint8Array): void;
	/** All complete messages have been delivered. */
	caughtUp(): void;
	/** Stops the read timeout, or starts it again. */
	setTimed(isTimed: boolean): void;
	abort(status: number, message: string): void;
	/** Aborts the call because a message is too large or cannot be read. */
	rejectMessage(status: number, message: string): void;
}

/** This much is never refused. The call itself takes as much memory. */
const UNREFUSED_BYTES = 1_024;

export class CallInput implements BackloggedCall {
	readonly #reader: GrpcMessageReader;
	readonly #listener: InputListener;
	readonly #ports: StreamPorts;
	/** `backlogged`: complete messages wait for the next time slice. `waiting`: the next message waits for its authentication or the pool. */
	#state: 'reading' | 'backlogged' | 'waiting' | 'closed' = 'reading';
	/** Null until the first large message. */
	#verdict: EarlyVerdict | null = null;
	/** The reservation for the next message. */
	#upload: Upload | null = null;
	/** The reservation for the delivered request of a unary call. */
	#executing: Upload | null = null;
	/** The size of a delivered unary request without a reservation, until the end of the stream arrives. */
	#keptBytes = 0;
	#countedBytes = 0;
	#bytesSinceTimed = 0;

	constructor(reader: GrpcMessageReader, listener: InputListener, ports: StreamPorts) {
		this.#reader = reader;
		this.#listener = listener;
		this.#ports = ports;
	}

	get isCaughtUp(): boolean {
		return this.#state === 'reading';
	}

	get hasPartialMessage(): boolean {
		return this.#reader.buffered > 0;
	}

	get missingBytes(): number {
		return this.#reader.missing;
	}

	push(chunk: Uint8Array): void {
		const isReserved = this.#upload !== null && this.#state === 'reading';
		this.#reader.push(chunk, isReserved);
		if (isReserved) {
			this.#progressed(chunk.length);
		}
		if (this.#state === 'waiting') {
			this.#count();
		} else {
			this.catchUp();
		}
		// A client that serves its streams round-robin fills the windows of all waiting uploads before it continues the admitted ones.
		if (this.#state === 'waiting' && chunk.length > 0) {
			this.#upload?.account.receivedEarly();
			// No upload should be refused for the data of those that wait while the overdraft is free.
			if (this.#ports.ledger.isNearlyFull) {
				this.#ports.pools.input.shareOf(this.#ports.socket).overdraw();
			}
		}
	}

	catchUp(): void {
		this.#read(true);
	}

	/** Called when a unary request is passed to its method. */
	dispatched(): void {
		this.#executing?.account.awaitServer();
		this.#keptBytes = 0;
		this.#count();
	}

	close(): void {
		this.#state = 'closed';
		this.#reader.discard();
		this.#ports.backlog.drop(this);
		for (const upload of [this.#upload, this.#executing]) {
			if (upload !== null) {
				this.#ports.uploads.remove(upload);
			}
		}
		this.#keptBytes = 0;
		this.#count();
	}

	/** Only the connection's own time slices resume a backlog, so a read that the pool has triggered does not yield. */
	#read(mayYield: boolean): void {
		this.#state = 'reading';
		while (this.isCaughtUp && this.#reserveNext() && this.#deliverNext()) {
			if (mayYield && this.#reader.buffered > 0 && this.#ports.backlog.isSliceOver()) {
				this.#state = 'backlogged';
				this.#ports.backlog.add(this);
			}
		}
		this.#count();
		if (this.isCaughtUp) {
			this.#listener.caughtUp();
		}
	}

	/** Returns false if the next message must wait. */
	#reserveNext(): boolean {
		const bytes = this.#reader.nextBytesMax;
		if (this.#upload !== null || bytes <= SMALL_REQUEST_BYTES_MAX) {
			return true;
		}
		const verdict = this.#verdict ?? this.#authenticate();
		if (verdict === null) {
			this.#state = 'waiting';
			return false;
		}
		if (verdict.kind === 'refused') {
			const { grpc, text } = verdict.refuse();
			this.#listener.abort(grpc, text);
			return false;
		}
		return this.#reserve(bytes, verdict.kind === 'authenticated' ? this.#ports.socket : UNAUTHENTICATED_CALLERS);
	}

	/** Returns null if the verdict is not known at once. Reading then continues when it is. */
	#authenticate(): EarlyVerdict | null {
		this.#listener.authenticate((verdict) => {
			this.#verdict = verdict;
			if (this.#state === 'waiting') {
				this.#read(false);
			}
		});
		return this.#verdict;
	}

	#reserve(bytes: number, connection: object): boolean {
		const evict = (): void => this.#listener.abort(CODES.stream_evicted.grpc, CODES.stream_evicted.text);
		const account = this.#ports.pools.input.open({ connection, remoteAddress: this.#ports.caller.remoteAddress, evict });
		const admitted = (): void => {
			account.awaitClient();
			this.#listener.setTimed(true);
			this.#read(false);
		};
		this.#upload = { account, bytes, admitted, evict };
		if (this.#ports.uploads.add(this.#upload)) {
			account.awaitClient();
			return true;
		}
		this.#state = 'waiting';
		this.#listener.setTimed(false);
		return false;
	}

	/** Returns false if there is no complete message. */
	#deliverNext(): boolean {
		const message = this.#reader.take();
		if (!(message instanceof Uint8Array)) {
			if (message !== null) {
				this.#listener.rejectMessage(message.status, message.message);
			}
			return false;
		}
		const upload = this.#upload;
		this.#upload = null;
		if (upload === null) {
			this.#keptBytes = this.#listener.isUnary ? message.length : 0;
		} else if (this.#listener.isUnary && this.#executing === null) {
			upload.account.release(upload.bytes - message.length);
			this.#executing = upload;
		} else {
			this.#ports.uploads.remove(upload);
		}
		this.#listener.message(message);
		return true;
	}

	/** The read timeout applies to each part of a large message, because many uploads may share a slow link. */
	#progressed(bytes: number): void {
		this.#upload?.account.awaitClient();
		this.#bytesSinceTimed += bytes;
		if (this.#bytesSinceTimed >= SMALL_REQUEST_BYTES_MAX) {
			this.#bytesSinceTimed = 0;
			this.#listener.setTimed(true);
		}
	}

	#count(): void {
		const bytes = Math.max(0, this.#reader.held - (this.#upload?.account.bytes ?? 0)) + this.#keptBytes;
		const more = bytes - this.#countedBytes;
		this.#countedBytes = bytes;
		if (more !== 0 && !this.#ports.ledger.bufferedChanged(more) && more > 0 && bytes > UNREFUSED_BYTES) {
			this.#listener.abort(GRPC.resourceExhausted, CODES.too_many_requests.text);
		}
	}
}
