/**
 * Serves a v2 directory listing that is too large for one time slice. The listing is first encoded as JSON ("printed") piece by piece, from one read
 * transaction ("view"), and then written to the socket. Each API worker runs one listing at a time (server/fairness/long-reads.ts). A queued listing
 * holds no resources. It stays queued while its client address has too many unsent large responses, whether v2 or v3.
 */
import { releaseBytes } from '../../base/large-bytes.ts';
import type { ChangeResponseBytes } from '../../protocol/interfaces/response-load.ts';
import { LISTING_BYTES_MAX, type V2Listing } from '../../state/v2/read.ts';
import type { LongRead } from '../fairness/long-reads.ts';

/** The HTTP side of a listing. */
export interface ListingResponse extends Required<Omit<LongRead, 'page'>> {
	readonly remoteAddress: string;
	/** Counts the listing against the memory budget while it is printed. */
	readonly changeBytes?: ChangeResponseBytes | undefined;
	/** Returns null if an error was sent instead, or the request has ended. */
	open(): OpenListing | null;
	/** Writes part of the body. Must be called after `OpenListing.begin`. */
	write(piece: Uint8Array): void;
	end(): void;
}

export interface OpenListing {
	readonly listing: V2Listing;
	/** True if the store was replaced, which invalidates the view. The listing must be opened again. */
	readonly isLost: boolean;
	/** Sends the headers for a body of `bytes` bytes. */
	begin(bytes: number): void;
	/** Sends an error instead of the listing. */
	refuseAsTooLarge(): void;
	/** Releases the view. */
	release(): void;
}

/** Smaller listings are served in one step. */
export const LISTING_CHARACTERS_AT_ONCE = 128 * 2 ** 10;
/** A piece takes one or two milliseconds to read and print. */
export const LISTING_PIECE_CHARACTERS = 32 * 2 ** 10;
/** Bytes written per time slice. Writing 128 KiB can take the kernel up to a millisecond. */
const WRITTEN_BYTES = 32 * 2 ** 10;

/** Only one listing runs at a time, because its entire body is held in memory. */
export const LARGE_LISTINGS_MAX = 1;

export class LargeListing implements LongRead {
	readonly connection: object;
	readonly remoteAddress: string;
	readonly #response: ListingResponse;
	#open: OpenListing | null = null;
	#pieces: Uint8Array[] = [];
	#bytes = 0;
	/** How many bytes of the first piece are written, or null while the listing is still being printed. */
	#written: number | null = null;

	constructor(response: ListingResponse) {
		this.#response = response;
		this.connection = response.connection;
		this.remoteAddress = response.remoteAddress;
	}

	get isOver(): boolean {
		return this.#response.isOver;
	}

	get mustWait(): boolean {
		return this.#response.mustWait;
	}

	page(): boolean {
		if (this.#written !== null) {
			return this.#write(this.#written);
		}
		if (this.#open !== null) {
			return this.#print(this.#open);
		}
		this.#open = this.isOver ? null : this.#response.open();
		return this.#open !== null;
	}

	#print(open: OpenListing): boolean {
		if (open.isLost) {
			this.#open = null;
			this.#discard();
			return true;
		}
		const piece = this.isOver ? null : open.listing.print(LISTING_PIECE_CHARACTERS);
		if (piece !== null && this.#keep(piece)) {
			return true;
		}
		open.release();
		if (piece === null && !this.isOver) {
			// From here on, the connection counts the bytes.
			this.#response.changeBytes?.(-this.#bytes);
			open.begin(this.#bytes);
			this.#written = 0;
			return true;
		}
		this.#discard();
		if (piece !== null) {
			open.refuseAsTooLarge();
		}
		return false;
	}

	/** Returns false if the listing has become too large. */
	#keep(piece: Uint8Array): boolean {
		this.#bytes += piece.length;
		this.#pieces.push(piece);
		return this.#response.changeBytes?.(piece.length) !== false && this.#bytes <= LISTING_BYTES_MAX;
	}

	#discard(): void {
		this.#response.changeBytes?.(-this.#bytes);
		this.#pieces.splice(0).forEach(releaseBytes);
		this.#bytes = 0;
	}

	#write(written: number): boolean {
		const [piece] = this.#pieces;
		if (this.isOver) {
			return false;
		}
		if (piece === undefined) {
			this.#response.end();
			return false;
		}
		const end = Math.min(written + WRITTEN_BYTES, piece.length);
		this.#response.write(piece.subarray(written, end));
		this.#written = end;
		if (end === piece.length) {
			this.#pieces.shift();
			this.#written = 0;
		}
		return true;
	}
}
