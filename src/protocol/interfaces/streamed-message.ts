/** A protobuf message whose size is known in advance, and whose bytes are produced page by page as the client reads them. */

export interface MessagePage {
	/** Not empty. A piece may end anywhere, even inside a tag or a length. */
	readonly pieces: readonly Uint8Array[];
	/** Called once when the pieces are no longer needed, so that their buffers can be reused. */
	readonly recycle?: () => void;
}

/** The usual size of a page. A page may exceed it by one key-value or event. */
export const MESSAGE_PAGE_BYTES = 256 * 2 ** 10;
/** Sorts leave this fraction of the output pool free besides its headroom, and no page reserves more. A sort therefore cannot block its own pages. */
export const PAGES_FRACTION = 1 / 16;

/** The elements of each repeated field must be consecutive, so that the JSON gateway can transcode the message as it passes. */
export interface StreamedMessage {
	/** The total size of all pages. */
	readonly bytes: number;
	/** True if all pages are already in memory. The transport then charges the whole message to the output pool, and never waits for the pool. */
	readonly isBuffered?: boolean;
	/** True if the message holds a reservation of its own for its pages. The transport then never waits for the pool. */
	readonly isReserved?: boolean;
	/** The error of a unary call that is evicted, if its outcome is known. */
	readonly interruptionCode?: number;
	/**
	 * Requests the next page. The transport has reserved memory for it in the output pool. Only one request is outstanding at a time. `done` may be
	 * called at once or later. An error code means that the message cannot be completed, and ends the call.
	 */
	read(done: (page: MessagePage | number) => void): void;
	/** Like `read`, for an additional pass over the same bytes. A transport that starts this pass must complete it before the first `read`. */
	readonly preview?: StreamedMessage['read'];
	/** Called exactly once: after the last page or an error, or when the call has ended early. A page that arrives afterward is dropped. */
	close(): void;
}
