/**
 * A part of the memory budget that all API workers share (docs/how-to/sizing.md). A member has two pools: one for requests and one for responses. A
 * stream that finds no free memory waits. Implemented by runtime/shared-limits/memory-pool.ts.
 */

/** The stream on whose behalf memory is held. */
export interface PoolOwner {
	/** For the log. */
	readonly remoteAddress: string;
	/** Ends the stream with a retryable error, and drops its buffers. The pool has already closed the account. */
	evict(): void;
}

/** The memory of one stream. All methods do nothing once the account is closed. */
export interface PoolAccount {
	readonly bytes: number;
	/**
	 * Returns true if the bytes were reserved at once. Otherwise `granted` is called once they are, in order of arrival and never from within another
	 * method of the pool. An account may wait for one reservation at a time. A reservation that exceeds the pool is granted when the pool is empty.
	 *
	 * To avoid a deadlock, a stream must not wait while it holds bytes that only the new reservation would allow it to release.
	 */
	reserve(bytes: number, granted: () => void): boolean;
	/** Counts bytes that are already in memory, even if the pool is full. */
	charge(bytes: number): void;
	release(bytes: number): void;
	/** Reports that the stream now waits for its client. Must be called again whenever the client makes progress. Only such streams are evicted. */
	awaitClient(): void;
	/** Reports that the stream no longer waits for its client. This is the initial state. */
	awaitServer(): void;
	/** Releases all bytes, and cancels a pending reservation. */
	close(): void;
}

export interface MemoryPool {
	readonly bytesMax: number;
	/** Over all workers. */
	readonly usedBytes: number;
	open(owner: PoolOwner): PoolAccount;
}

export interface MemoryPools {
	readonly input: MemoryPool;
	readonly output: MemoryPool;
}
