/**
 * One connection's share of a memory pool (memory-pool.ts): the accounts of its streams, its cap, its queue and its stall clock.
 *
 * The cap is a fraction of the memory that is still free, so each further bulk client gets less, and together they leave some free. A connection may
 * always ask for one reservation, however large. Only its oldest waiter is in the pool's queue, so connections are served round-robin.
 */
import { assert } from '../../base/assert.ts';
import type { Bottleneck, PoolAccount, PoolOwner, PoolShare } from '../../protocol/interfaces/memory-pool.ts';

/** The parts of a pool, each with a counter of its own. The overdraft lies beyond the pool's size, and serves only uploads that would otherwise fail. */
export type Zone = 'main' | 'headroom' | 'overdraft';

export interface Reservation {
	readonly account: Account;
	readonly bytes: number;
	readonly granted: () => void;
}

/** What a share needs of its pool. */
export interface ShareHost {
	now(): number;
	freeBytes(zone: Zone): number;
	/** Counts the bytes if they fit, and if no waiting connection has a claim to them. */
	take(zone: Zone, bytes: number): boolean;
	change(zone: Zone, bytes: number): void;
	/** Puts the share into the pool's queue, unless it is there already. The pool later counts the bytes, and calls `grantOldest`. */
	enqueue(share: Share, bytes: number): void;
	dequeue(share: Share): void;
	/** Calls `advance` soon, outside the current call. */
	wake(share: Share): void;
	/** Includes the share in the checks for stalls, for as long as it waits for its client. */
	monitor(share: Share): void;
	waitersChanged(count: number): void;
}

export const STALL_SECONDS_MIN = 10;
/** A connection may hold this fraction of what it leaves free. */
const CAP_FRACTION = 1 / 4;
/** A reservation may pass the connection's oldest waiter only if that is this many times larger. Bulk transfers thus stay out of the headroom. */
const PASSING_FACTOR_MIN = 2;

export class Share implements PoolShare {
	bottleneck: () => Bottleneck = () => 'connection';
	progress = 0;
	readonly #host: ShareHost;
	readonly #held: Record<Zone, number> = { main: 0, headroom: 0, overdraft: 0 };
	/** The accounts that hold a reservation outside the headroom. */
	readonly #reserved = new Set<Account>();
	/** Oldest first. Each is an open stream, which bounds the queue. */
	readonly #waiting = new Map<Account, Reservation & { readonly since: number }>();
	/** The accounts that wait for the client, with the time of their own last progress, oldest first. */
	readonly #awaiting = new Map<Account, number>();
	/** 0 unless the cap is raised. */
	#raisedBytes = 0;
	#isOverdraftDue = false;
	/** The time for which the stall clock has been stopped. All other times in this class are readings of that clock. */
	#stoppedSeconds = 0;
	#progressAt = 0;

	constructor(host: ShareHost) {
		this.#host = host;
	}

	get bytes(): number {
		return this.#held.main + this.#held.headroom + this.#held.overdraft;
	}

	get capBytes(): number {
		const free = this.#host.freeBytes('main') + this.#host.freeBytes('headroom');
		return Math.max(CAP_FRACTION * free, Math.min(this.#raisedBytes, this.bytes + free));
	}

	get hasWaiters(): boolean {
		return this.#waiting.size > 0;
	}

	get isHeldByClient(): boolean {
		let bytes = 0;
		for (const account of this.#awaiting.keys()) {
			bytes += account.bytes;
		}
		return bytes > 0 && 2 * bytes >= this.bytes;
	}

	get isRaised(): boolean {
		return this.#raisedBytes > 0;
	}

	raiseCap(): void {
		this.#raisedBytes = 2 * this.bytes + (this.#oldest?.bytes ?? 0);
		this.#host.wake(this);
	}

	overdraw(): void {
		this.#isOverdraftDue = true;
		this.#host.wake(this);
	}

	// ---- Waiting

	reserve(reservation: Reservation): boolean {
		const { account, bytes } = reservation;
		assert(!this.#waiting.has(account), 'the account already waits for a reservation');
		const oldest = this.#oldest;
		const isNext = oldest === null && this.isWithinCap(bytes);
		const mayPass = oldest !== null && PASSING_FACTOR_MIN * bytes <= oldest.bytes;
		const zone = isNext ? this.#takeAnywhere(bytes) : mayPass ? this.#takeHeadroom(bytes) : null;
		if (zone !== null) {
			this.#assign(reservation, zone);
			return true;
		}
		this.#waiting.set(account, { ...reservation, since: this.#now });
		this.#host.waitersChanged(1);
		if (isNext) {
			this.#host.enqueue(this, bytes);
		}
		return false;
	}

	isWithinCap(bytes: number): boolean {
		const capBytes = Math.max(this.#raisedBytes, CAP_FRACTION * (this.#host.freeBytes('main') - bytes));
		return this.#reserved.size === 0 || this.bytes + bytes <= capBytes;
	}

	/** Grants the oldest waiters, until one must wait for the connection's own holders or for the pool. */
	advance(): void {
		while (this.#isOverdraftDue && this.#oldest !== null && this.#host.take('overdraft', this.#oldest.bytes)) {
			this.grantOldest('overdraft');
		}
		this.#isOverdraftDue = false;
		for (let oldest = this.#oldest; oldest !== null && this.isWithinCap(oldest.bytes); oldest = this.#oldest) {
			const zone = this.#takeAnywhere(oldest.bytes);
			if (zone === null) {
				this.#host.enqueue(this, oldest.bytes);
				return;
			}
			this.grantOldest(zone);
		}
	}

	/** The pool has already counted the bytes. */
	grantOldest(zone: Zone): void {
		const oldest = this.#oldest;
		assert(oldest !== null, 'memory was granted to a connection without a waiter');
		this.#assign(oldest, zone);
		this.cancel(oldest.account);
		oldest.granted();
	}

	cancel(account: Account): void {
		if (account === this.#oldest?.account) {
			this.#host.dequeue(this);
			this.#host.wake(this);
		}
		if (this.#waiting.delete(account)) {
			this.#host.waitersChanged(-1);
		}
	}

	change(account: Account, bytes: number): void {
		this.#held[account.zone] += bytes;
		this.#host.change(account.zone, bytes);
		if (account.bytes === 0) {
			account.zone = 'main';
			this.#reserved.delete(account);
		}
		if (this.hasWaiters && bytes < 0) {
			this.#host.wake(this);
		} else if (!this.hasWaiters && this.bytes === 0) {
			this.#raisedBytes = 0;
		}
	}

	get #oldest(): Reservation | null {
		return this.#waiting.size === 0 ? null : (this.#waiting.values().next().value ?? null);
	}

	#takeAnywhere(bytes: number): Zone | null {
		if (this.isRaised && this.#host.take('overdraft', bytes)) {
			return 'overdraft';
		}
		return this.#host.take('main', bytes) ? 'main' : this.#takeHeadroom(bytes);
	}

	#takeHeadroom(bytes: number): Zone | null {
		const fits = this.#held.headroom + bytes <= CAP_FRACTION * this.#host.freeBytes('headroom');
		return fits && this.#host.take('headroom', bytes) ? 'headroom' : null;
	}

	#assign({ account, bytes }: Reservation, zone: Zone): void {
		account.zone = zone;
		account.bytes = bytes;
		this.#held[zone] += bytes;
		if (zone !== 'headroom') {
			this.#reserved.add(account);
		}
	}

	// ---- The stall clock

	get isAwaitingClient(): boolean {
		return this.#awaiting.size > 0;
	}

	awaitClient(account: Account): void {
		const now = this.#now;
		if (this.#awaiting.size === 0) {
			this.#progressAt = now;
			this.#host.monitor(this);
		} else if (this.#awaiting.delete(account)) {
			this.#progressed(account, now);
		}
		this.#awaiting.set(account, now);
	}

	awaitServer(account: Account): void {
		if (this.#awaiting.delete(account)) {
			this.#progressed(account, this.#now);
		}
	}

	receivedEarly(account: Account): void {
		this.#progressed(account, this.#now);
	}

	/** Called at each check, with the time since the previous one. */
	elapsed(seconds: number): void {
		if (this.bottleneck() === 'member') {
			this.#stoppedSeconds += seconds;
		}
	}

	/**
	 * When the stall began, on the pool's clock, or infinity if the client holds nothing. The streams of a slow link take turns, so progress on one
	 * counts for all. That does not apply if the link is known not to be the cause.
	 */
	get stalledSince(): number {
		for (const [account, since] of this.#awaiting) {
			if (account.bytes > 0) {
				return this.#stoppedSeconds + (this.#areStreamsIndependent ? since : Math.max(since, this.#progressAt));
			}
		}
		return Number.POSITIVE_INFINITY;
	}

	/**
	 * Returns the accounts to evict at the given time on the pool's clock. If the whole connection has stalled, these include its waiters, which would
	 * otherwise take the freed memory and stall in turn.
	 */
	stalledAccounts(now: number): readonly Account[] {
		const isOld = (since: number): boolean => now - this.#stoppedSeconds - since >= STALL_SECONDS_MIN;
		const holders = [...this.#awaiting].filter(([account, since]) => account.bytes > 0 && isOld(since)).map(([account]) => account);
		if (this.isRaised || !isOld(this.#progressAt)) {
			return holders;
		}
		return [...[...this.#waiting.values()].filter(({ since }) => isOld(since)).map(({ account }) => account), ...holders];
	}

	get #areStreamsIndependent(): boolean {
		return this.isRaised || this.bottleneck() === 'streams';
	}

	get #now(): number {
		return this.#host.now() - this.#stoppedSeconds;
	}

	/** Streams that pass through the headroom must not hide that the connection's large transfers are stuck. */
	#progressed(account: Account, now: number): void {
		this.#progressAt = now;
		if (account.zone !== 'headroom' || this.#reserved.size === 0) {
			this.progress += 1;
		}
	}
}

export class Account implements PoolAccount {
	readonly owner: PoolOwner;
	bytes = 0;
	zone: Zone = 'main';
	/** Null once the account is closed. */
	#share: Share | null;

	constructor(share: Share, owner: PoolOwner) {
		this.#share = share;
		this.owner = owner;
	}

	get isClosed(): boolean {
		return this.#share === null;
	}

	reserve(bytes: number, granted: () => void): boolean {
		assert(this.bytes === 0, () => `an account that holds ${this.bytes} bytes must not wait for more`);
		return this.#share?.reserve({ account: this, bytes, granted }) ?? false;
	}

	charge(bytes: number): void {
		if (this.#share !== null) {
			this.bytes += bytes;
			assert(this.bytes >= 0, () => `released ${-this.bytes} bytes more than the account held`);
			this.#share.change(this, bytes);
		}
	}

	release(bytes: number): void {
		this.charge(-bytes);
	}

	awaitClient(): void {
		this.#share?.awaitClient(this);
	}

	awaitServer(): void {
		this.#share?.awaitServer(this);
	}

	receivedEarly(): void {
		this.#share?.receivedEarly(this);
	}

	close(): void {
		this.awaitServer();
		this.#share?.cancel(this);
		this.release(this.bytes);
		this.#share = null;
	}
}
