/** The dependencies that all streams of one HTTP/2 connection share. */

import type { MemoryPools } from '../../../protocol/interfaces/memory-pool.ts';
import type { EventLoop } from '../../../runtime/scheduling/event-loop.ts';
import type { CallLedger } from './call-ledger.ts';
import type { H2Outbox } from './outbox.ts';
import type { Uploads } from './uploads.ts';

export interface StreamPorts extends Pick<EventLoop, 'now' | 'slice'> {
	/** Identifies the connection's shares of the pools. */
	readonly socket: object;
	readonly outbox: H2Outbox;
	readonly ledger: CallLedger;
	readonly pools: MemoryPools;
	/** Holds the calls that still have unprocessed messages when the connection's time slice ends. */
	readonly backlog: CallBacklog;
	readonly uploads: Uploads;
	/** Complete unary requests that wait while the connection's unsent responses exceed its cap, oldest first. */
	readonly deferred: Set<{ dispatch(): void }>;
	readonly caller: ConnectionCaller;
}

/** The client's identity at the transport level. It is read once, because Node discards it when the connection closes. */
export interface ConnectionCaller {
	readonly remoteAddress: string;
	/** The common name of the client certificate, if certificates identify users. An empty name matches no user. */
	readonly certificateName: string | null;
}

export interface BackloggedCall {
	/** Processes at least one message, and continues until the time slice is over. */
	catchUp(): void;
}

/** Calls with more messages than one time slice could process (a 16 kB frame can create hundreds of watchers). They run first in the next slice. */
export class CallBacklog {
	/** Returns true if the connection has used up its time slice and must yield to other connections. */
	readonly isSliceOver: () => boolean;
	/** Deducts from the current time slice the cost of work that a message triggers elsewhere on this thread. */
	readonly charge: (milliseconds: number) => void;
	readonly #calls = new Set<BackloggedCall>();

	constructor(isSliceOver: () => boolean, charge: (milliseconds: number) => void) {
		this.isSliceOver = isSliceOver;
		this.charge = charge;
	}

	get isEmpty(): boolean {
		return this.#calls.size === 0;
	}

	add(call: BackloggedCall): void {
		this.#calls.add(call);
	}

	/** Called when the call has ended or has no unprocessed messages left. */
	drop(call: BackloggedCall): void {
		this.#calls.delete(call);
	}

	catchUp(): void {
		for (const call of this.#calls) {
			this.#calls.delete(call);
			call.catchUp();
			if (this.isSliceOver()) {
				return;
			}
		}
	}
}
