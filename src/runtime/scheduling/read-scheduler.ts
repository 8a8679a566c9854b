/**
 * Schedules socket reads fairly between clients. Input that cannot be processed in one time slice waits until the other clients have been served.
 * Each remote address gets one slice per round, however many connections it has. The address that has recently used the least time goes first. The
 * connections of one address are ordered the same way.
 *
 * A client is heavy if it has used more than READ_SHARE of the thread's time, and light otherwise. While a light client is active, heavy clients get
 * short slices, so that the light client never waits long. Requests can also cause work that runs later on the thread. That work is charged to the
 * address as debt. An address whose debt reaches one slice is throttled while a light client is active.
 */
import { networkOf } from '../../base/address-network.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { LeakyBucket } from '../../base/leaky-bucket.ts';
import {
	READ_ADDRESSES_KEPT_MAX,
	READ_CHECK_BYTES,
	READ_DEBT_MILLISECONDS_MAX,
	READ_LIGHT_MILLISECONDS,
	READ_PACE_MILLISECONDS,
	READ_SHARE,
	READ_SLICE_MILLISECONDS,
	READ_SLICE_SHORT_MILLISECONDS,
	READ_USE_MILLISECONDS_MAX,
} from '../../base/limits.ts';
import type { LoopClock } from './loop-clock.ts';

export interface SlicedReader {
	/** Processes received input until the time `until`. Returns false if no input is left. */
	readUntil(until: number): boolean;
}

/** Counts milliseconds of thread time beyond a client's fair share. */
const USE = { max: READ_USE_MILLISECONDS_MAX, perSecond: 1_000 * READ_SHARE };
const DEBT = { ...USE, max: READ_DEBT_MILLISECONDS_MAX };

/** All connections of one address. */
interface ReadAddress {
	/** Recent time spent reading from this address. */
	readonly use: LeakyBucket;
	/** Recent time spent on deferred work caused by this address's requests. */
	readonly debt: LeakyBucket;
	/** Connections with unprocessed input, without duplicates. */
	waiting: ConnectionReads[];
	openConnections: number;
}

/** One connection's handle on the read scheduler. */
export interface ConnectionReads {
	readonly address: ReadAddress;
	readonly reader: SlicedReader;
	readonly use: LeakyBucket;
	/** Called when input arrives on a connection with no backlog. Returns true if some of the input has to wait for a later slice. */
	receive(bytes: number): boolean;
	/** Charges this client for work that its most recent input caused elsewhere on the thread. */
	charge(milliseconds: number): void;
	/** Must be called once, when the connection has closed. */
	close(): void;
}

export class ReadScheduler {
	readonly #clock: LoopClock;
	/** Addresses with an open connection. The connection limit bounds their number. */
	readonly #connected = new Map<string, ReadAddress>();
	/** Addresses without a connection. They are remembered so that reconnecting does not reset a client's usage. */
	readonly #disconnected = new BoundedMap<string, ReadAddress>(READ_ADDRESSES_KEPT_MAX);
	/** Addresses with unprocessed input, without duplicates. */
	#waiting: ReadAddress[] = [];
	/** The time of the last read from a light client. */
	#lightAt = Number.NEGATIVE_INFINITY;
	/** The last light client to be read, and the previous light client's read time. #lightAt reverts to that time if the last one becomes heavy. */
	#lightReads: ConnectionReads | null = null;
	#otherLightAt = Number.NEGATIVE_INFINITY;
	#isRunScheduled = false;
	#isPaceTimerSet = false;

	readonly #connectionsMax: number;
	/** The connections with unprocessed input, oldest first. */
	readonly #connections = new Set<ConnectionReads>();

	/** Each waiting connection holds input in memory. Beyond `connectionsMax` of them, the oldest input is processed at once. */
	constructor(clock: LoopClock, connectionsMax = Number.POSITIVE_INFINITY) {
		this.#clock = clock;
		this.#connectionsMax = connectionsMax;
	}

	open(remoteAddress: string, reader: SlicedReader): ConnectionReads {
		const name = networkOf(remoteAddress);
		const address = this.#connected.get(name) ?? this.#disconnected.get(name) ?? newAddress();
		this.#disconnected.delete(name);
		this.#connected.set(name, address);
		address.openConnections += 1;
		const reads: ConnectionReads = {
			address,
			reader,
			use: new LeakyBucket(USE),
			receive: (bytes) => this.#receive(reads, bytes),
			charge: (milliseconds) => address.debt.add(milliseconds, this.#clock.now()),
			close: () => this.#close(name, address),
		};
		return reads;
	}

	#close(name: string, address: ReadAddress): void {
		address.openConnections -= 1;
		if (address.openConnections === 0) {
			this.#connected.delete(name);
			this.#disconnected.set(name, address);
		}
	}

	#receive(reads: ConnectionReads, bytes: number): boolean {
		const now = this.#clock.now();
		const { address } = reads;
		const hasToWait = (address.waiting.length > 0 && bytes >= READ_CHECK_BYTES) || (this.#isHeavy(reads, now) && this.#isAnyLight(now));
		if (!hasToWait && !this.#read(reads, now, this.#endOf(this.#isHeavy(reads, now), now))) {
			return false;
		}
		this.#maybeReadOldest();
		this.#connections.add(reads);
		address.waiting.push(reads);
		if (address.waiting.length === 1) {
			this.#waiting.push(address);
			this.#runNext();
		}
		return true;
	}

	/** Processing the newest input instead would starve the connections that wait, for as long as a burst lasts. */
	#maybeReadOldest(): void {
		const [oldest] = this.#connections;
		if (oldest === undefined || this.#connections.size < this.#connectionsMax || this.#read(oldest, this.#clock.now(), Number.POSITIVE_INFINITY)) {
			return;
		}
		const { address } = oldest;
		address.waiting = address.waiting.filter((reads) => reads !== oldest);
		if (address.waiting.length === 0) {
			this.#waiting = this.#waiting.filter((each) => each !== address);
		}
	}

	#isHeavy({ address, use }: ConnectionReads, now: number): boolean {
		return address.use.at(now) >= READ_SLICE_MILLISECONDS || use.at(now) >= READ_SLICE_MILLISECONDS || hasMuchDebt(address, now);
	}

	#isAnyLight(now: number): boolean {
		return now - this.#lightAt < READ_LIGHT_MILLISECONDS;
	}

	/** Returns the end of a time slice that starts now. */
	#endOf(isHeavy: boolean, now: number): number {
		return now + (isHeavy && this.#isAnyLight(now) ? READ_SLICE_SHORT_MILLISECONDS : READ_SLICE_MILLISECONDS);
	}

	/** Returns false if no input is left. */
	#read(reads: ConnectionReads, now: number, until: number): boolean {
		const isMore = reads.reader.readUntil(until);
		if (!isMore) {
			this.#connections.delete(reads);
		}
		const end = this.#clock.now();
		reads.use.add(end - now, end);
		reads.address.use.add(end - now, end);
		if (!this.#isHeavy(reads, end)) {
			if (reads !== this.#lightReads) {
				this.#lightReads = reads;
				this.#otherLightAt = this.#lightAt;
			}
			this.#lightAt = end;
		} else if (reads === this.#lightReads) {
			this.#lightAt = this.#otherLightAt;
		}
		return isMore;
	}

	#runNext(): void {
		if (!this.#isRunScheduled) {
			this.#isRunScheduled = true;
			this.#clock.soon(() => {
				this.#isRunScheduled = false;
				this.#run();
			});
		}
	}

	#runLater(): void {
		if (!this.#isPaceTimerSet) {
			this.#isPaceTimerSet = true;
			this.#clock.after(READ_PACE_MILLISECONDS, () => {
				this.#isPaceTimerSet = false;
				this.#runNext();
			});
		}
	}

	/** Runs one round: each waiting address gets one slice, until the round has taken READ_SLICE_MILLISECONDS. */
	#run(): void {
		const began = this.#clock.now();
		const isPaced = (address: ReadAddress): boolean => this.#isAnyLight(began) && hasMuchDebt(address, began);
		const paced = this.#waiting.filter(isPaced);
		const ready = this.#waiting.filter((address) => !isPaced(address));
		this.#waiting = [...this.#serve(ready, began, began + READ_SLICE_MILLISECONDS, (address, now) => this.#runAddress(address, now)), ...paced];
		if (this.#waiting.length > paced.length) {
			this.#runNext();
		} else if (paced.length > 0) {
			this.#runLater();
		}
	}

	/** Returns false if the address has no input left. */
	#runAddress(address: ReadAddress, began: number): boolean {
		const { waiting } = address;
		const until = this.#endOf(address.use.at(began) >= READ_SLICE_MILLISECONDS || address.debt.at(began) > 0, began);
		address.waiting = this.#serve(waiting, began, until, (reads, now) => this.#read(reads, now, until));
		return address.waiting.length > 0;
	}

	/** Serves addresses or connections, the least read first, until the time is up. Returns those that still have input. */
	#serve<T extends ReadAddress | ConnectionReads>(waiting: T[], began: number, until: number, read: (each: T, now: number) => boolean): T[] {
		waiting.sort((a, b) => a.use.at(began) - b.use.at(began));
		const again: T[] = [];
		let done = 0;
		for (let now = began; done < waiting.length && now < until; now = this.#clock.now()) {
			const each = waiting[done] as T;
			done += 1;
			if (read(each, now)) {
				again.push(each);
			}
		}
		return [...waiting.slice(done), ...again];
	}
}

function newAddress(): ReadAddress {
	return { use: new LeakyBucket(USE), debt: new LeakyBucket(DEBT), waiting: [], openConnections: 0 };
}

function hasMuchDebt({ debt }: ReadAddress, now: number): boolean {
	return debt.at(now) >= READ_SLICE_MILLISECONDS;
}
