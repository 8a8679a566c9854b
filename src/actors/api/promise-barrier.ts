/**
 * Lets the leader's local requests see the writes that followers have acknowledged on a commit promise (raft/promises.ts). No guarantee demands this,
 * but etcd's leader is always the first to know of a commit, and programs rely on that.
 *
 * A request waits until the promised entries are applied. A ReadIndex round runs meanwhile, and ends the wait if no follower has fsynced them yet. A
 * timeout ends it too, so that local requests still work without a quorum. A request never fails here.
 */
import { type Index, type RequestId, toIndex } from '../../base/brand.ts';
import type { AfterPromises } from '../../protocol/interfaces/api-worker.ts';
import type { ApiActorOptions } from './options.ts';
import type { WorkerStore } from './store.ts';

export interface PromiseBarrierPorts {
	readonly store: Pick<WorkerStore, 'applied' | 'revision'>;
	readonly requestReadIndex: () => RequestId;
	/** Schedules an iteration. */
	readonly wake: () => void;
}

/** The requests of one iteration. */
interface Batch {
	readonly requests: readonly AfterPromises[];
	readonly readId: RequestId;
	/** The highest promised index when the requests arrived. */
	readonly promised: Index;
	/** The index that must be applied. */
	awaited: Index;
	/** The newest known revision that includes no entry after `promised`. */
	revision: number;
	ticks: number;
}

/** The waiting requests may need admission all at once. Beyond this share of the worker's request limit, requests therefore do not wait. */
const WAITING_SHARE = 1 / 4;

export class PromiseBarrier {
	readonly #timeoutTicks: number;
	readonly #waitingMax: number;
	readonly #ports: PromiseBarrierPorts;
	#isLeader = false;
	/** The highest promised index that requests wait for, or 0. */
	#promised = toIndex(0);
	#arrived: AfterPromises[] = [];
	#batches: Batch[] = [];
	#waiting = 0;

	constructor({ readRepeatTicks, requestsMax }: ApiActorOptions, ports: PromiseBarrierPorts) {
		this.#timeoutTicks = readRepeatTicks;
		this.#waitingMax = Math.ceil(WAITING_SHARE * requestsMax);
		this.#ports = ports;
	}

	get isWaiting(): boolean {
		return this.#batches.length > 0;
	}

	/** On the leader, the decision is made at the end of the iteration, because a `promised` message may not have been delivered yet. */
	add(request: AfterPromises): void {
		if (this.#isLeader) {
			this.#arrived.push(request);
			this.#ports.wake();
		} else {
			request(null);
		}
	}

	onPromised(index: Index): void {
		this.#promised = index;
	}

	/** Ends all waits, because the promises of an earlier term may never commit. */
	roleChanged(isLeader: boolean): void {
		this.#isLeader = isLeader;
		this.#promised = toIndex(0);
		for (const batch of this.#batches) {
			batch.awaited = toIndex(0);
		}
	}

	onReadGranted(readId: RequestId, index: Index): void {
		const batch = this.#batches.find((each) => each.readId === readId);
		if (batch !== undefined && index < batch.awaited) {
			batch.awaited = index;
		}
	}

	onApplied(): void {
		const { applied, revision } = this.#ports.store;
		for (const batch of this.#batches) {
			if (applied <= batch.promised) {
				batch.revision = revision;
			}
		}
	}

	tick(): void {
		for (const batch of this.#batches) {
			batch.ticks++;
			if (batch.ticks > this.#timeoutTicks) {
				batch.awaited = toIndex(0);
				// Later requests do not wait for the same promises again.
				this.#promised = this.#promised > batch.promised ? this.#promised : toIndex(0);
			}
		}
	}

	/** Called at the end of each iteration. */
	flush(): void {
		if (this.#batches.length > 0) {
			this.#releaseApplied();
		}
		const requests = this.#arrived;
		if (requests.length === 0) {
			return;
		}
		this.#arrived = [];
		const { store, requestReadIndex } = this.#ports;
		const promised = this.#promised;
		if (promised > store.applied && this.#waiting + requests.length <= this.#waitingMax) {
			this.#waiting += requests.length;
			this.#batches.push({ requests, readId: requestReadIndex(), promised, awaited: promised, revision: store.revision, ticks: 0 });
			return;
		}
		for (const request of requests) {
			request(null);
		}
	}

	#releaseApplied(): void {
		const { applied } = this.#ports.store;
		const released = this.#batches.filter(({ awaited }) => awaited <= applied);
		this.#batches = this.#batches.filter(({ awaited }) => awaited > applied);
		for (const { requests, revision } of released) {
			this.#waiting -= requests.length;
			for (const request of requests) {
				request(revision);
			}
		}
	}
}
