/**
 * Holds lease renewals and TTL queries until leadership is confirmed. The lessor responds only after a ReadIndex round that started after the request
 * arrived, so that a deposed leader cannot renew leases (etcd-io/etcd#15247). Each request has its own read, because the index that it waits for
 * depends on its leases, and a follower's confirmation (the witness) holds only for it. The Raft core batches the reads into rounds of heartbeats.
 *
 *   in a round --granted--> waiting for apply --> confirmed: the lessor resolves each lease
 *       any state --leadership lost--> not_leader: the caller retries with the new leader
 */
import { Arrivals, type Arriving, NOT_ARRIVED } from '../../../base/arrivals.ts';
import { assert } from '../../../base/assert.ts';
import type { Index, RequestId } from '../../../base/brand.ts';
import { CODES } from '../../../base/error-codes.ts';
import { LEASE_REQUESTS_MAX } from '../../../base/limits.ts';
import { NumberMap } from '../../../base/number-map.ts';
import type { LeaseRequestMessage, LeaseResponseMessage } from '../../../protocol/lease-messages.ts';

/** A request for one of the leases in a `lease_request` message. The response is sent once all of them are resolved, or on the first failure. */
export interface LessorRequest {
	readonly id: bigint;
	readonly renew: boolean;
	/** Times are in seconds. `granted` is 0 if the lease does not exist. */
	resolve(remaining: number, granted: number): void;
	fail(code: number): void;
}

export interface LessorRequestsPorts {
	readonly requestReadIndex: (ids: readonly bigint[], witness: LeaseRequestMessage['witness']) => RequestId;
	readonly confirmed: (request: LessorRequest) => void;
	readonly respond: (by: LeaseRequestMessage['by'], message: LeaseResponseMessage) => void;
}

/** A message with unresolved leases. */
interface PendingMessage extends Arriving {
	readonly message: LeaseRequestMessage;
	readonly remaining: number[];
	readonly granted: number[];
	/** Number of unresolved leases. */
	missing: number;
}

export class LessorRequests {
	readonly #ports: LessorRequestsPorts;
	readonly #pending = new Arrivals<PendingMessage>();
	/** Total number of leases in pending messages. */
	#count = 0;
	readonly #rounds = new NumberMap<PendingMessage>();
	#granted: { readonly index: Index; readonly pending: PendingMessage }[] = [];

	constructor(ports: LessorRequestsPorts) {
		this.#ports = ports;
	}

	/** Returns the leases whose renewal has arrived, but has no response yet. */
	renewing(): ReadonlySet<bigint> {
		return new Set(this.#pending.unsorted().flatMap(({ message }) => (message.renew ? message.ids : [])));
	}

	add(message: LeaseRequestMessage): void {
		const { length } = message.ids;
		if (length === 0 || this.#count + length > LEASE_REQUESTS_MAX) {
			this.refuse(message, length === 0 ? CODES.ok.code : CODES.too_many_requests.code);
			return;
		}
		const pending: PendingMessage = {
			message,
			remaining: message.ids.map(() => 0),
			granted: message.ids.map(() => 0),
			missing: length,
			arrival: NOT_ARRIVED,
		};
		this.#pending.add(pending);
		this.#count += length;
		this.#rounds.set(this.#ports.requestReadIndex(message.ids, message.witness), pending);
	}

	refuse({ by, requestId }: LeaseRequestMessage, code: number): void {
		this.#ports.respond(by, { kind: 'lease_response', requestId, code, remaining: [], granted: [] });
	}

	/** Does nothing if no outstanding round has this ID. */
	roundGranted(requestId: RequestId, index: Index, applied: Index): void {
		const pending = this.#rounds.get(requestId);
		if (pending === undefined) {
			return;
		}
		this.#rounds.delete(requestId);
		if (index <= applied) {
			this.#confirm(pending);
		} else {
			this.#granted.push({ index, pending });
		}
	}

	/** Does nothing if no outstanding round has this ID. */
	roundRefused(requestId: RequestId): void {
		const pending = this.#rounds.get(requestId);
		if (pending !== undefined) {
			this.#rounds.delete(requestId);
			this.#fail(pending, CODES.not_leader.code);
		}
	}

	/** Confirms the requests whose index is applied, so that they see all earlier grants and revocations. */
	appliedTo(applied: Index): void {
		const ready = this.#granted.filter(({ index }) => index <= applied);
		if (ready.length > 0) {
			this.#granted = this.#granted.filter(({ index }) => index > applied);
			for (const { pending } of ready) {
				this.#confirm(pending);
			}
		}
	}

	failAll(): void {
		for (const pending of this.#pending.all()) {
			this.#fail(pending, CODES.not_leader.code);
		}
		this.#rounds.clear();
		this.#granted = [];
		assert(this.#count === 0, () => `${this.#count} leases are still counted after all requests failed`);
	}

	#confirm(pending: PendingMessage): void {
		const { ids, renew } = pending.message;
		ids.forEach((id, i) => {
			let isResolved = false;
			this.#ports.confirmed({
				id,
				renew,
				resolve: (remaining, granted) => {
					assert(!isResolved, () => `lease ${id} was resolved twice`);
					isResolved = true;
					pending.remaining[i] = remaining;
					pending.granted[i] = granted;
					pending.missing -= 1;
					if (pending.missing === 0) {
						this.#finish(pending, CODES.ok.code);
					}
				},
				fail: (code) => this.#fail(pending, code),
			});
		});
	}

	#fail(pending: PendingMessage, code: number): void {
		pending.remaining.length = 0;
		pending.granted.length = 0;
		this.#finish(pending, code);
	}

	/** Responds only once: results that arrive after a failure are dropped. */
	#finish(pending: PendingMessage, code: number): void {
		if (this.#pending.delete(pending)) {
			const { by, requestId, ids } = pending.message;
			this.#count -= ids.length;
			this.#ports.respond(by, { kind: 'lease_response', requestId, code, remaining: pending.remaining, granted: pending.granted });
		}
	}
}
