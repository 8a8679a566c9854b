/**
 * Tracks lease expiry on the leader, in ticks since the election. This class only decides what is due; the lessor makes the proposals
 * (actors/store/lessor/lessor.ts). A lease never expires early: ticks never fire early, and the current partial tick does not count toward the TTL.
 * After a leader change, every lease is extended by an election timeout, as in etcd.
 *
 *   active ---- TTL elapsed ----> revoking --revoked--> removed
 *      ^                             |
 *      +------ revoke rejected ------+
 *
 * Checkpoints: until a lease is renewed, its remaining TTL is replicated each time it halves, at intervals between 2 seconds and 5 minutes. Clients
 * renew after a third of the TTL, so leases that are kept alive normally get no checkpoints.
 */
import { assert } from '../../base/assert.ts';
import { type HeapItem, LeaseHeap, NOT_IN_HEAP } from './lease-heap.ts';

export interface ScheduledLease {
	readonly id: bigint;
	/** In seconds. */
	readonly ttl: number;
	/** True while the revoke command is in flight. */
	readonly isRevoking: boolean;
	/** True if a checkpoint of the remaining TTL is stored or in flight. The checkpoint must be cleared before a renewal takes effect. */
	readonly hasCheckpoint: boolean;
}

/** The expiry or next checkpoint of a lease. It is in the corresponding heap while it is scheduled. */
class Event implements HeapItem {
	due = 0;
	at = NOT_IN_HEAP;
	readonly entry: Entry;

	constructor(entry: Entry) {
		this.entry = entry;
	}
}

class Entry implements ScheduledLease {
	readonly id: bigint;
	readonly ttl: number;
	isRevoking = false;
	hasCheckpoint: boolean;
	/** Scheduled unless the lease is being revoked. */
	readonly expiry = new Event(this);
	readonly checkpoint = new Event(this);

	constructor(id: bigint, ttl: number, hasCheckpoint: boolean) {
		this.id = id;
		this.ttl = ttl;
		this.hasCheckpoint = hasCheckpoint;
	}
}

const CHECKPOINT_SECONDS_MIN = 2;
const CHECKPOINT_SECONDS_MAX = 300;

export class LeaseSchedule {
	readonly #ticksPerSecond: number;
	readonly #leases = new Map<bigint, Entry>();
	/** The heaps are separate so that a backlog of checkpoints cannot delay expiry. */
	readonly #expiries = new LeaseHeap<Event>();
	readonly #checkpoints = new LeaseHeap<Event>();
	#now = 0;

	constructor(options: { readonly tickMilliseconds: number }) {
		assert(options.tickMilliseconds > 0, 'tick duration is not positive');
		this.#ticksPerSecond = 1_000 / options.tickMilliseconds;
	}

	get size(): number {
		return this.#leases.size;
	}

	tick(): void {
		this.#now += 1;
	}

	get(id: bigint): ScheduledLease | null {
		return this.#leases.get(id) ?? null;
	}

	/** Does nothing if the lease is already tracked. `remaining` is the last checkpoint in seconds, or 0 if there is none. */
	add(lease: { readonly id: bigint; readonly ttl: number; readonly remaining: number }, extensionTicks: number): void {
		const { id, ttl, remaining } = lease;
		if (!this.#leases.has(id)) {
			const entry = new Entry(id, ttl, remaining > 0);
			this.#leases.set(id, entry);
			this.#startTtl(entry, remaining > 0 ? remaining : ttl, extensionTicks);
		}
	}

	/** Called when the lease has been revoked, by expiry or by a client. */
	remove(id: bigint): void {
		const entry = this.#leases.get(id);
		if (entry !== undefined) {
			this.#expiries.remove(entry.expiry);
			this.#checkpoints.remove(entry.checkpoint);
			this.#leases.delete(id);
		}
	}

	/** Restarts the full TTL. The caller must first clear any checkpoint, or wait for the outcome of a pending revoke. */
	renew(id: bigint): void {
		const entry = this.#mustGet(id);
		assert(!entry.isRevoking && !entry.hasCheckpoint, () => `lease ${id} renewed while it is being revoked or has a checkpoint`);
		this.#startTtl(entry, entry.ttl, 0);
	}

	/**
	 * Returns the guaranteed remaining seconds, rounded down as in etcd, or 0 after expiry. The result is capped at the TTL even if a leader change has
	 * extended the lease, because the next renewal discards that extension.
	 */
	remainingSeconds(id: bigint): number {
		const { ttl, expiry } = this.#mustGet(id);
		return Math.max(0, Math.min(ttl, Math.floor((expiry.due - this.#now - 1) / this.#ticksPerSecond)));
	}

	/** Returns the lease that expired first and marks it as being revoked. Returns null if no lease has expired. */
	takeExpired(): ScheduledLease | null {
		const event = this.#expiries.peek();
		if (event === null || event.due > this.#now) {
			return null;
		}
		const { entry } = event;
		this.#expiries.remove(event);
		this.#checkpoints.remove(entry.checkpoint);
		entry.isRevoking = true;
		return entry;
	}

	/** Returns the next checkpoint to replicate and marks its lease as checkpointed. Returns null if none is due. */
	takeCheckpoint(): { readonly id: bigint; readonly remaining: number } | null {
		const event = this.#checkpoints.peek();
		if (event === null || event.due > this.#now) {
			return null;
		}
		const { entry } = event;
		// Round up, because a checkpoint must not shorten the lease.
		const remaining = Math.max(1, Math.min(entry.ttl, Math.ceil((entry.expiry.due - this.#now) / this.#ticksPerSecond)));
		entry.hasCheckpoint = true;
		this.#scheduleCheckpoint(entry);
		return { id: entry.id, remaining };
	}

	/** Called when the revoke command has failed, or was not proposed. The lease stays expired, so takeExpired returns it again. */
	cancelRevoke(id: bigint): void {
		const entry = this.#leases.get(id);
		if (entry?.isRevoking === true) {
			entry.isRevoking = false;
			this.#expiries.schedule(entry.expiry, entry.expiry.due);
		}
	}

	/** Suspends a lease's checkpoints while a command that clears its stored checkpoint is in flight. */
	holdCheckpoints(id: bigint): void {
		this.#checkpoints.remove(this.#mustGet(id).checkpoint);
	}

	/** Called when the lease's checkpoint has been cleared in the store. */
	checkpointCleared(id: bigint): void {
		const entry = this.#leases.get(id);
		if (entry !== undefined) {
			entry.hasCheckpoint = false;
		}
	}

	#mustGet(id: bigint): Entry {
		const entry = this.#leases.get(id);
		assert(entry !== undefined, () => `unknown lease ${id}`);
		return entry;
	}

	/** Adds one tick, because the current tick has partly elapsed. */
	#startTtl(entry: Entry, seconds: number, extensionTicks: number): void {
		const deadline = this.#now + Math.ceil(seconds * this.#ticksPerSecond) + extensionTicks + 1;
		this.#expiries.schedule(entry.expiry, deadline);
		this.#scheduleCheckpoint(entry);
	}

	#scheduleCheckpoint({ expiry, checkpoint }: Entry): void {
		const least = CHECKPOINT_SECONDS_MIN * this.#ticksPerSecond;
		const left = expiry.due - this.#now;
		const wait = Math.ceil(Math.min(Math.max(left / 2, least), CHECKPOINT_SECONDS_MAX * this.#ticksPerSecond));
		if (left - wait >= least) {
			this.#checkpoints.schedule(checkpoint, this.#now + wait);
		} else {
			this.#checkpoints.remove(checkpoint);
		}
	}
}
