/**
 * A large response that the proxy passes on as it arrives. The member gets the window for a page only when the page is requested, so a slow client
 * slows the member down instead of filling the proxy's memory.
 */
import { CODES } from '../../base/error-codes.ts';
import type { MessagePage, StreamedMessage } from '../../protocol/interfaces/streamed-message.ts';

export interface RelayOptions {
	readonly bytes: number;
	/** The part of the message that the member may send without a further WINDOW_UPDATE. */
	readonly invitedBytes: number;
}

export interface RelayPorts {
	grant(increment: number): void;
	cancel(): void;
}

/** Each page costs a round trip to the member. */
const PAGE_BYTES = 2 * 2 ** 20;

export class RelayedMessage implements StreamedMessage {
	readonly bytes: number;
	readonly #ports: RelayPorts;
	readonly #pieces: Uint8Array[] = [];
	#state: 'arriving' | 'complete' | 'failed' = 'arriving';
	#invitedBytes: number;
	#receivedBytes = 0;
	#deliveredBytes = 0;
	#done: ((page: MessagePage | number) => void) | null = null;

	constructor({ bytes, invitedBytes }: RelayOptions, ports: RelayPorts) {
		this.bytes = bytes;
		this.#invitedBytes = invitedBytes;
		this.#ports = ports;
	}

	read(done: (page: MessagePage | number) => void): void {
		const increment = this.#deliveredBytes + PAGE_BYTES - this.#invitedBytes;
		if (this.#state === 'arriving' && increment > 0) {
			this.#invitedBytes += increment;
			this.#ports.grant(increment);
		}
		this.#done = done;
		this.#maybeDeliver();
	}

	close(): void {
		this.#done = null;
		this.#ports.cancel();
	}

	/** Padding uses up window, which is returned at once. */
	push(piece: Uint8Array, paddingBytes: number): void {
		if (paddingBytes > 0) {
			this.#ports.grant(paddingBytes);
		}
		// A view would keep the whole chunk in memory, which holds the data of other streams too.
		this.#pieces.push(new Uint8Array(piece));
		this.#receivedBytes += piece.length;
		this.#maybeDeliver();
	}

	end(isOk: boolean): void {
		this.#state = isOk && this.#receivedBytes === this.bytes ? 'complete' : 'failed';
		this.#maybeDeliver();
	}

	/** The last page waits for the member's status. */
	#maybeDeliver(): void {
		const done = this.#done;
		const isPageFull = this.#receivedBytes >= this.#invitedBytes && this.#receivedBytes < this.bytes;
		if (done !== null && (isPageFull || this.#state !== 'arriving')) {
			this.#done = null;
			this.#deliveredBytes = this.#receivedBytes;
			done(this.#state === 'failed' ? CODES.timeout_connection_lost.code : { pieces: this.#pieces.splice(0) });
		}
	}
}
