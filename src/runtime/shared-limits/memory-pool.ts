/**
 * One API worker's side of a memory pool (protocol/interfaces/memory-pool.ts). The workers share a few counters, and each keeps its own queue.
 *
 * Waiting is fair across workers: each publishes its oldest reservation, and the others leave that much memory free for it. Memory that another
 * worker releases is noticed by polling, which runs only while a reservation waits.
 *
 * There is one eviction rule. While a reservation waits, the stream whose client has made no progress for longest is ended, after STALL_SECONDS_MIN.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { assert } from '../../base/assert.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';
import { type Logger, SILENT } from '../../protocol/interfaces/logger.ts';
import type { MemoryPool, MemoryPools, PoolAccount, PoolOwner } from '../../protocol/interfaces/memory-pool.ts';
import { processClock } from '../process-clock.ts';

export type PoolName = keyof MemoryPools;

export interface PoolOptions {
	readonly name: PoolName;
	readonly bytesMax: number;
	/** These default to a pool that has a single worker. */
	readonly worker?: number;
	readonly workers?: number;
	readonly counters?: BigInt64Array;
}

export interface PoolPorts {
	/** Shared by all workers. */
	readonly clock: Clock;
	readonly later: (milliseconds: number, work: () => void) => void;
	readonly logger: Logger;
}

interface Reservation {
	/** Orders the reservations of all workers. Counted from 1. */
	readonly ticket: number;
	readonly bytes: number;
	readonly granted: () => void;
}

export const STALL_SECONDS_MIN = 10;
const POLL_MILLISECONDS = 2;
const EVICTION_CHECK_MILLISECONDS = 100;
const WORKERS_MAX = 1_024;

/** The layout of the counters: two for the pool, and then three for each worker. A worker's counter is 0 if it has no such reservation or stream. */
const USED = 0;
const LAST_TICKET = 1;
const OLDEST_TICKET = 2;
const OLDEST_BYTES = 3;
const EVICTABLE_AT_MILLISECONDS = 4;
const COUNTERS_PER_WORKER = 3;

export const REAL_TIME: PoolPorts = {
	clock: processClock,
	later: (milliseconds, work) => void setTimeout(work, milliseconds).unref(),
	logger: SILENT,
};

export function newPoolCounters(): BigInt64Array {
	return new BigInt64Array(new SharedArrayBuffer((OLDEST_TICKET + WORKERS_MAX * COUNTERS_PER_WORKER) * BigInt64Array.BYTES_PER_ELEMENT));
}

/** Returns the counters of this process. Threads inherit them, so the main thread must call this function before it starts the workers. */
export function processPoolCounters(): Readonly<Record<PoolName, BigInt64Array>> {
	const name = 'quorate memory pools';
	const counters = (getEnvironmentData(name) as Record<PoolName, BigInt64Array> | undefined) ?? {
		input: newPoolCounters(),
		output: newPoolCounters(),
	};
	setEnvironmentData(name, counters);
	return counters;
}

export class SharedPool implements MemoryPool {
	readonly name: PoolName;
	readonly #worker: number;
	readonly #workers: number;
	readonly #counters: BigInt64Array;
	readonly #ports: PoolPorts;
	/** Oldest first. */
	readonly #waiting = new Map<Account, Reservation>();
	/** The accounts that wait for their clients, with the time of the last progress, oldest first. */
	readonly #stalled = new Map<Account, number>();
	#bytesMax: number;
	#evictions = 0;
	#isPolling = false;
	#isGrantDue = false;
	#isCheckingStalls = false;

	constructor({ name, bytesMax, worker = 0, workers = 1, counters = newPoolCounters() }: PoolOptions, ports: PoolPorts = REAL_TIME) {
		assert(workers <= WORKERS_MAX, () => `a memory pool supports ${WORKERS_MAX} workers, not ${workers}`);
		this.name = name;
		this.#bytesMax = bytesMax;
		this.#worker = worker;
		this.#workers = workers;
		this.#counters = counters;
		this.#ports = ports;
	}

	get bytesMax(): number {
		return this.#bytesMax;
	}

	get usedBytes(): number {
		return Number(Atomics.load(this.#counters, USED));
	}

	/** On this worker. */
	get waiters(): number {
		return this.#waiting.size;
	}

	/** On this worker. */
	get evictions(): number {
		return this.#evictions;
	}

	resize(bytesMax: number): void {
		this.#bytesMax = bytesMax;
	}

	open(owner: PoolOwner): PoolAccount {
		return new Account(this, owner);
	}

	// ---- Interface for accounts

	reserve(account: Account, bytes: number, granted: () => void): boolean {
		assert(!this.#waiting.has(account), 'the account already waits for a reservation');
		if (this.#waiting.size === 0 && this.#take(bytes, Number.POSITIVE_INFINITY)) {
			return true;
		}
		this.#waiting.set(account, { ticket: Number(Atomics.add(this.#counters, LAST_TICKET, 1n)) + 1, bytes, granted });
		this.#queueChanged();
		return false;
	}

	change(bytes: number): void {
		Atomics.add(this.#counters, USED, BigInt(bytes));
		if (bytes < 0 && this.#waiting.size > 0 && !this.#isGrantDue) {
			this.#isGrantDue = true;
			queueMicrotask(() => {
				this.#isGrantDue = false;
				this.#grant();
			});
		}
	}

	awaitClient(account: Account): void {
		this.#stalled.delete(account);
		this.#stalled.set(account, this.#ports.clock());
		this.#scheduleStallCheck();
	}

	awaitServer(account: Account): void {
		this.#stalled.delete(account);
	}

	cancel(account: Account): void {
		if (this.#waiting.delete(account)) {
			this.#queueChanged();
		}
	}

	// ---- Waiting

	#take(bytes: number, ticket: number): boolean {
		const ahead = this.#bytesWaitingBefore(ticket);
		const used = Number(Atomics.add(this.#counters, USED, BigInt(bytes)));
		if (used + ahead + bytes <= this.#bytesMax || used + ahead === 0) {
			return true;
		}
		Atomics.sub(this.#counters, USED, BigInt(bytes));
		return false;
	}

	/** Adds up each worker's oldest reservation, if it is older than `ticket`. */
	#bytesWaitingBefore(ticket: number): number {
		let bytes = 0;
		for (let worker = 0; worker < this.#workers; worker++) {
			bytes += this.#load(worker, OLDEST_TICKET) < ticket ? this.#load(worker, OLDEST_BYTES) : 0;
		}
		return bytes;
	}

	#grant(): void {
		for (const [account, { ticket, bytes, granted }] of this.#waiting) {
			if (!this.#take(bytes, ticket)) {
				break;
			}
			this.cancel(account);
			granted();
		}
	}

	#queueChanged(): void {
		const oldest = this.#waiting.values().next().value;
		this.#store(OLDEST_TICKET, oldest?.ticket ?? 0);
		this.#store(OLDEST_BYTES, oldest?.bytes ?? 0);
		if (oldest !== undefined && !this.#isPolling) {
			this.#isPolling = true;
			this.#ports.later(POLL_MILLISECONDS, () => {
				this.#isPolling = false;
				this.#grant();
				this.#queueChanged();
			});
		}
	}

	// ---- Eviction

	/** A timer can fire before the sockets are read. After a stall of this thread, the clients therefore get one more interval to show progress. */
	#scheduleStallCheck(): void {
		if (this.#isCheckingStalls) {
			return;
		}
		this.#isCheckingStalls = true;
		const scheduledAt = this.#ports.clock();
		this.#ports.later(EVICTION_CHECK_MILLISECONDS, () => {
			this.#isCheckingStalls = false;
			this.#evictStalled(scheduledAt);
			if (this.#stalled.size > 0) {
				this.#scheduleStallCheck();
			}
		});
	}

	#evictStalled(now: number): void {
		for (const [account, since] of this.#stalled) {
			if (account.bytes === 0) {
				continue;
			}
			const evictableAt = Math.ceil((since + STALL_SECONDS_MIN) * MILLISECONDS_PER_SECOND);
			if (now - since < STALL_SECONDS_MIN || !this.#isAnotherBlocked(account) || this.#hasOlderStall(evictableAt)) {
				this.#store(EVICTABLE_AT_MILLISECONDS, evictableAt);
				return;
			}
			const fields = { pool: this.name, remote: account.owner.remoteAddress, bytes: account.bytes, 'stalled-seconds': Math.floor(now - since) };
			this.#ports.logger.log('warn', 'ended a stalled stream, because other streams are waiting for memory', fields);
			this.#evictions += 1;
			account.close();
			account.owner.evict();
			this.#grant();
		}
		this.#store(EVICTABLE_AT_MILLISECONDS, 0);
	}

	#isAnotherBlocked(account: Account): boolean {
		const waiting = this.#bytesWaitingBefore(Number.POSITIVE_INFINITY);
		const own = this.#waiting.size === 1 ? (this.#waiting.get(account)?.bytes ?? 0) : 0;
		return waiting > own && this.usedBytes + waiting > this.#bytesMax;
	}

	/** Stalls that began within the same check interval count as equally old, so that the workers need not evict in strict turns. */
	#hasOlderStall(evictableAt: number): boolean {
		for (let worker = 0; worker < this.#workers; worker++) {
			const other = this.#load(worker, EVICTABLE_AT_MILLISECONDS);
			if (worker !== this.#worker && other > 0 && other < evictableAt - EVICTION_CHECK_MILLISECONDS) {
				return true;
			}
		}
		return false;
	}

	#load(worker: number, counter: number): number {
		return Number(Atomics.load(this.#counters, counter + worker * COUNTERS_PER_WORKER));
	}

	#store(counter: number, value: number): void {
		Atomics.store(this.#counters, counter + this.#worker * COUNTERS_PER_WORKER, BigInt(value));
	}
}

class Account implements PoolAccount {
	readonly owner: PoolOwner;
	/** Null once the account is closed. */
	#pool: SharedPool | null;
	#bytes = 0;

	constructor(pool: SharedPool, owner: PoolOwner) {
		this.#pool = pool;
		this.owner = owner;
	}

	get bytes(): number {
		return this.#bytes;
	}

	reserve(bytes: number, granted: () => void): boolean {
		const onGranted = (): void => {
			this.#bytes += bytes;
			granted();
		};
		const isReserved = this.#pool?.reserve(this, bytes, onGranted) ?? false;
		this.#bytes += isReserved ? bytes : 0;
		return isReserved;
	}

	charge(bytes: number): void {
		if (this.#pool !== null) {
			this.#bytes += bytes;
			assert(this.#bytes >= 0, () => `released ${-this.#bytes} bytes more than the account held`);
			this.#pool.change(bytes);
		}
	}

	release(bytes: number): void {
		this.charge(-bytes);
	}

	awaitClient(): void {
		this.#pool?.awaitClient(this);
	}

	awaitServer(): void {
		this.#pool?.awaitServer(this);
	}

	close(): void {
		this.awaitServer();
		this.#pool?.cancel(this);
		this.release(this.#bytes);
		this.#pool = null;
	}
}
