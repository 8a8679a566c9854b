/**
 * The v3 watch interface that an API worker offers to its front ends. Each stream holds a set of watchers, and receives their encoded
 * etcdserverpb.WatchResponse messages from a watch worker. Implemented by actors/api/watches.ts.
 */
import type { WatchCreate } from '../watch-messages.ts';
import type { StreamedMessage } from './streamed-message.ts';

/** A client's request to create a watcher. The stream takes ownership of the buffers. */
export type WatchRequest = Omit<WatchCreate, 'kind' | 'workerId' | 'stream' | 'stamp' | 'hasWaited'>;

export interface WatchListener {
	/** Called for each response in order. Return false to pause until `drained`. The few responses already in flight still arrive. */
	response(bytes: Uint8Array): boolean;
	/**
	 * Called instead of `response` for the events of a large revision. The messages must be read in order. A listener without this method
	 * receives them whole through `response`, so its watchers of ranges should request fragments.
	 */
	streamed?(message: StreamedMessage): void;
	/** The member has closed the stream, for example because it is stopping. `code` is from base/error-codes.ts. No calls follow. */
	ended(code: number): void;
}

/** The methods do nothing after close() or `ended`. */
export interface WatchStream {
	/** If the request has waited, `revision` takes the place of the current revision, so that the watcher misses no event. */
	create(request: WatchRequest, revision?: number | null): void;
	/** Delivers the response to a create request that the caller has refused, after the responses to the earlier create requests. */
	refuse(response: Uint8Array): void;
	cancel(watchId: bigint): void;
	/** Requests a progress notification for all watchers of the stream. */
	progress(): void;
	/** Resumes delivery after the listener returned false. */
	drained(): void;
	close(): void;
}

export interface Watches {
	/** Returns a stream, or an error code. */
	open(listener: WatchListener): WatchStream | number;
}

export interface MemberWatches extends Watches {
	/** Sets the function that runs before each batch of responses is passed to the listeners. It may cancel watchers and close streams. */
	beforeDelivery(check: () => void): void;
}
