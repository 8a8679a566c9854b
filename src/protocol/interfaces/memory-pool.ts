/**
 * A part of the memory budget that all API workers share (docs/internals/large-responses.md). A member has two pools: one for requests and one for
 * responses. Each stream has an account, and the accounts of one connection form its *share*, which has a cap, a queue and a stall clock.
 * Implemented by runtime/shared-limits/memory-pool.ts, which lists the holders.
 */

/** This fraction of a pool is its *headroom*. It serves moderate reservations while large ones wait for the rest. */
export const HEADROOM_FRACTION = 1 / 8;

/** While auth is enabled, all callers without valid credentials count as this one connection. */
export const UNAUTHENTICATED_CALLERS: object = {};

/** The stream on whose behalf memory is held. */
export interface PoolOwner {
	/** Accounts with the same object belong to one share. */
	readonly connection: object;
	/** For the log. */
	readonly remoteAddress: string;
	/** Ends the stream with a retryable error, and drops its buffers. The pool has already closed the account. */
	evict(): void;
}

/** The memory of one stream. All methods do nothing once the account is closed. */
export interface PoolAccount {
	readonly bytes: number;
	/**
	 * Returns true if the bytes were reserved at once. Otherwise `granted` is called once they are, never from within another method of the pool.
	 * The account must be empty. A reservation that exceeds the pool is granted when the pool is empty.
	 */
	reserve(bytes: number, granted: () => void): boolean;
	/** Counts bytes that are already in memory, even if the pool is full. */
	charge(bytes: number): void;
	release(bytes: number): void;
	/** Reports that the stream now waits for its client. Must be called again whenever the client makes progress. */
	awaitClient(): void;
	/** Reports that the stream no longer waits for its client. This is the initial state. */
	awaitServer(): void;
	/** Reports that the client has sent data while the stream waits for its reservation. The connection is then neither stalled nor idle. */
	receivedEarly(): void;
	/** Releases all bytes, and cancels a pending reservation. */
	close(): void;
}

/** What keeps the streams of a connection from making progress: the member, the client or its link, or only each stream's own flow control. */
export type Bottleneck = 'member' | 'connection' | 'streams';

/** What a transport with several streams on one connection needs of its share. */
export interface PoolShare {
	/** The most that the connection may hold now. It may exceed this with a single reservation. */
	readonly capBytes: number;
	readonly hasWaiters: boolean;
	/** True if at least half of the share's bytes wait for the client. */
	readonly isHeldByClient: boolean;
	/** Changes whenever the client makes progress. */
	readonly progress: number;
	/** Called at each check for stalls. Initially, it returns 'connection'. */
	bottleneck: () => Bottleneck;
	/** Lets the connection hold twice what it holds now, until it is empty. Its streams then count as stalled one by one. */
	raiseCap(): void;
	/** Soon grants the current waiters from the overdraft, as far as they fit. The cap stays as it is. */
	overdraw(): void;
}

export interface MemoryPool {
	readonly bytesMax: number;
	/** Over all workers. */
	readonly usedBytes: number;
	open(owner: PoolOwner): PoolAccount;
	shareOf(connection: object): PoolShare;
	/**
	 * For work that cannot reserve memory, because the size of its output is unknown. If more than the whole pool is in use, this starts the eviction
	 * of stalled connections as a waiting reservation would, and returns true.
	 */
	reclaimIfOverdrawn(): boolean;
}

export interface MemoryPools {
	readonly input: MemoryPool;
	readonly output: MemoryPool;
}
