/**
 * A large response that the proxy passes on as it arrives. The member may send one window ahead of the client, so a slow client slows the member down
 * instead of filling the proxy's memory, and a distant member needs one round trip for each window.
 */
import { CODES } from '../../base/error-codes.ts';
import type { PoolAccount } from '../../protocol/interfaces/memory-pool.ts';
import { MESSAGE_PAGE_BYTES, type MessagePage, type StreamedMessage } from '../../protocol/interfaces/streamed-message.ts';

/** An upstream response of which only the size has been read. */
export interface ArrivingResponse {
	readonly bytes: number;
	/** The part of the message that the member may send without a WINDOW_UPDATE. */
	readonly invitedBytes: number;
	grant(increment: number): void;
	cancel(): void;
}

export class RelayedMessage implements StreamedMessage {
	readonly bytes: number;
	readonly isReserved = true;
	readonly #upstream: ArrivingResponse;
	readonly #account: PoolAccount;
	readonly #affordableBytes: () => number;
	readonly #pieces: Uint8Array[] = [];
	#isComplete = false;
	#errorCode: number | null = null;
	#invitedBytes: number;
	#receivedBytes = 0;
	#deliveredBytes = 0;
	#done: ((page: MessagePage | number) => void) | null = null;

	/** The account's reservation is the window. It shrinks to `affordableBytes`, so that a long transfer makes way for later ones. */
	constructor(upstream: ArrivingResponse, account: PoolAccount, affordableBytes: () => number) {
		this.bytes = upstream.bytes;
		this.#invitedBytes = upstream.invitedBytes;
		this.#upstream = upstream;
		this.#account = account;
		this.#affordableBytes = affordableBytes;
		this.#invite();
	}

	/** True while the member cannot send the rest of the message unless the client reads. */
	get isPaced(): boolean {
		return this.#invitedBytes < this.bytes && this.#errorCode === null;
	}

	read(done: (page: MessagePage | number) => void): void {
		const outstandingBytes = this.#invitedBytes - this.#deliveredBytes;
		const neededBytes = Math.min(this.bytes - this.#deliveredBytes, Math.max(outstandingBytes, this.#affordableBytes()));
		this.#account.release(Math.max(0, this.#account.bytes - neededBytes));
		this.#account.awaitServer();
		this.#invite();
		this.#done = done;
		this.#maybeDeliver();
	}

	close(): void {
		this.#done = null;
		this.fail(CODES.timeout_connection_lost.code);
	}

	/** Frees the window. The next read fails with this code. */
	fail(code: number): void {
		this.#errorCode ??= code;
		this.#pieces.length = 0;
		this.#account.close();
		this.#upstream.cancel();
		this.#maybeDeliver();
	}

	/** Padding uses up window, which is returned at once. */
	push(piece: Uint8Array, paddingBytes: number): void {
		if (paddingBytes > 0) {
			this.#upstream.grant(paddingBytes);
		}
		// A view would keep the whole chunk in memory, which holds the data of other streams too.
		this.#pieces.push(new Uint8Array(piece));
		this.#receivedBytes += piece.length;
		this.#maybeDeliver();
	}

	end(isOk: boolean): void {
		this.#isComplete = isOk && this.#receivedBytes === this.bytes;
		if (this.#isComplete) {
			this.#maybeDeliver();
		} else {
			this.fail(CODES.timeout_connection_lost.code);
		}
	}

	#invite(): void {
		const increment = this.#deliveredBytes + Math.max(this.#account.bytes, MESSAGE_PAGE_BYTES) - this.#invitedBytes;
		if (this.isPaced && increment > 0) {
			this.#invitedBytes += increment;
			this.#upstream.grant(increment);
		}
	}

	/** The last page waits for the member's status. */
	#maybeDeliver(): void {
		const done = this.#done;
		const isPageFull = this.#receivedBytes - this.#deliveredBytes >= MESSAGE_PAGE_BYTES && this.#receivedBytes < this.bytes;
		if (done !== null && (isPageFull || this.#isComplete || this.#errorCode !== null)) {
			this.#done = null;
			this.#account.awaitClient();
			done(this.#errorCode ?? this.#takePage());
		}
	}

	#takePage(): MessagePage {
		const end = this.#deliveredBytes + MESSAGE_PAGE_BYTES;
		let count = 0;
		for (; count < this.#pieces.length && this.#deliveredBytes < end; count++) {
			this.#deliveredBytes += (this.#pieces[count] as Uint8Array).length;
		}
		return { pieces: this.#pieces.splice(0, count) };
	}
}
