/**
 * Schedules the long reads of one API worker, round-robin by connection. A long read is split into pages of bounded size. Only one page is read per
 * time slice, so other work can run between any two pages. Small reads are scheduled in response-scheduler.ts.
 */
import { networkOf } from '../../base/address-network.ts';
import { assert } from '../../base/assert.ts';
import { READS_DEFERRED_MAX } from '../../base/limits.ts';
import { Counts } from '../../runtime/shared-limits/replicas.ts';
import type { ServicePorts } from '../grpc/service-context.ts';
import { ConnectionQueues } from './connection-queues.ts';

export interface LongRead {
	readonly connection: object;
	readonly remoteAddress: string;
	/** Reads one page. Returns false if the read has ended or is blocked. A blocked read is passed to `add` again when it can continue. */
	page(): boolean;
	/** True if the read was canceled. `page` then only releases its resources. */
	readonly isOver: boolean;
	/** True while the read must not start yet. The scheduler polls this flag. */
	readonly mustWait: boolean;
}

/** Limits on concurrent long reads. */
export interface LongReadsMax {
	readonly all: number;
	readonly ofConnection: number;
	readonly ofAddress: number;
}

/** A read and its client's network: the IPv4 address, or the /64 prefix of an IPv6 address. The `ofAddress` limit applies per network. */
interface Entry {
	readonly connection: object;
	readonly network: string;
	readonly read: LongRead;
}

/** The poll interval for reads that must wait. */
const WAIT_MILLISECONDS = 10;

export class LongReads {
	readonly #later: ServicePorts['later'];
	readonly #max: LongReadsMax;
	readonly #active = new ConnectionQueues<Entry>();
	readonly #waiting = new ConnectionQueues<Entry>();
	readonly #activeByNetwork = new Counts();
	#isScheduled = false;

	constructor(later: ServicePorts['later'], max: LongReadsMax) {
		assert(Math.min(max.all, max.ofConnection, max.ofAddress) > 0, 'a limit on long reads is not positive');
		this.#later = later;
		this.#max = max;
	}

	/** Returns false if too many reads are waiting. */
	add(read: LongRead): boolean {
		if (this.#waiting.size >= READS_DEFERRED_MAX) {
			return false;
		}
		this.#waiting.add(entryOf(read));
		this.#schedule(0);
		return true;
	}

	/** True if the read would start in the next time slice. */
	isFreeFor(read: LongRead): boolean {
		return this.#waiting.size === 0 && this.#mayBegin(entryOf(read));
	}

	/** Returns the number of the connection's reads that have not started. */
	waitingOf(connection: object): number {
		return this.#waiting.countOf(connection);
	}

	#schedule(milliseconds: number): void {
		if (!this.#isScheduled) {
			this.#isScheduled = true;
			this.#later(milliseconds, () => this.#runSlice());
		}
	}

	#runSlice(): void {
		this.#isScheduled = false;
		this.#begin();
		const entry = this.#active.take(() => true);
		if (entry?.read.page() === true) {
			this.#active.add(entry);
		} else if (entry !== null) {
			this.#activeByNetwork.add(entry.network, -1);
		}
		if (this.#active.size + this.#waiting.size > 0) {
			this.#schedule(entry === null ? WAIT_MILLISECONDS : 0);
		}
	}

	/** Starts waiting reads, oldest first for each connection. */
	#begin(): void {
		for (const { read } of this.#waiting.removeEnded((entry) => entry.read.isOver)) {
			assert(!read.page(), 'a canceled read requested another page');
		}
		for (let entry = this.#next(); entry !== null; entry = this.#next()) {
			this.#activeByNetwork.add(entry.network, 1);
			this.#active.add(entry);
		}
	}

	#next(): Entry | null {
		return this.#active.size < this.#max.all ? this.#waiting.take((entry) => this.#mayBegin(entry)) : null;
	}

	#mayBegin({ connection, network, read }: Entry): boolean {
		const { all, ofConnection, ofAddress } = this.#max;
		const isFree = this.#active.size < all && this.#active.countOf(connection) < ofConnection && this.#activeByNetwork.get(network) < ofAddress;
		return isFree && !read.mustWait;
	}
}

function entryOf(read: LongRead): Entry {
	return { connection: read.connection, network: networkOf(read.remoteAddress), read };
}
