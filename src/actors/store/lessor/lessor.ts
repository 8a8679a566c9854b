/**
 * The lessor tracks the TTL of every lease, proposes the expiry of leases that have run out, and serves renewals. It is active only on the leader,
 * once an entry of the leader's term is applied. The lessor deletes nothing itself: each member removes a lease when it applies the expiry command.
 * The timing logic is in lease/lease-schedule.ts.
 *
 * When many leases expire at once, only a few expiry commands are in flight at a time, so that client writes can interleave. Each command covers a
 * bounded number of leases and keys, except that all keys of one lease are always deleted atomically.
 */
import type { Index, Term } from '../../../base/brand.ts';
import type { ReadView } from '../../../base/engine.ts';
import { CODES } from '../../../base/error-codes.ts';
import {
	LEASE_CHECKPOINTS_MAX,
	LEASE_EXPIRIES_MAX,
	LEASE_EXPIRY_INFLIGHT_MAX,
	LEASE_EXPIRY_KEYS_MAX,
	LEASES_LOADED_MAX,
} from '../../../base/limits.ts';
import { COMMAND_KIND } from '../../../protocol/command.ts';
import { encodeLeaseCheckpoint } from '../../../protocol/etcdpb/lease-codec.ts';
import { encodeLeaseExpire } from '../../../protocol/etcdpb/lease-ids.ts';
import type { LeaseRequestMessage } from '../../../protocol/lease-messages.ts';
import type { Checkpoint, LeaseChange } from '../../../state/lease/execute.ts';
import { LeaseSchedule } from '../../../state/lease/lease-schedule.ts';
import { LEASES } from '../../../state/mvcc/lease-tree.ts';
import type { LeaderOutcome, LeaderProposer } from '../leader-commands.ts';
import type { StorePorts } from '../ports.ts';
import { type LessorRequest, LessorRequests, type LessorRequestsPorts } from './requests.ts';

export interface LessorOptions {
	readonly tickMilliseconds: number;
	/** Added to the TTL of every lease after a leader change. Equals one election timeout. */
	readonly extensionTicks: number;
}

export interface LessorPorts extends Omit<LessorRequestsPorts, 'confirmed'>, Pick<StorePorts, 'executor' | 'logger'> {
	readonly commands: LeaderProposer;
	readonly read: <T>(work: (view: ReadView) => T) => T;
	/** True during a migration from etcd, which expires the leases itself. Afterward, every lease starts with its full TTL. */
	readonly isSuspended: () => boolean;
}

/** The lessor's state for one term of leadership. */
class Leadership {
	readonly schedule: LeaseSchedule;
	/** The last lease ID loaded from the store, or null before the first. */
	loadedTo: bigint | null = null;
	isLoaded = false;
	expiriesInFlight = 0;
	/** Ticks until the next attempt after an expiry command was rejected. */
	backoffTicks = 0;
	isCheckpointing = false;
	/** Renewals that arrived while their lease's expiry command was in flight, by lease ID. They wait for that command's outcome. */
	readonly expiring = new Map<bigint, LessorRequest[]>();
	/** Renewals that wait until their lease's checkpoint (its remaining TTL, as recorded in the store) is cleared. */
	readonly clearing = new Map<bigint, LessorRequest[]>();
	/** Leases whose checkpoint is to be cleared by the next proposal. */
	toClear: bigint[] = [];

	constructor(options: LessorOptions) {
		this.schedule = new LeaseSchedule(options);
	}
}

const NOOP = (): void => {};
const REJECTED_BACKOFF_TICKS = 30;

export class Lessor {
	readonly #options: LessorOptions;
	readonly #ports: LessorPorts;
	readonly requests: LessorRequests;
	#term: Term | null = null;
	#leadership: Leadership | null = null;
	/** Counts the renewals served as leader. */
	renewals = 0;
	/** Stops the clock of all leases. With --tuning auto, a leader can lack a quorum for longer than a TTL, without the election that would extend it. */
	isWithoutQuorum = false;

	constructor(options: LessorOptions, ports: LessorPorts) {
		this.#options = options;
		this.#ports = ports;
		this.requests = new LessorRequests({ ...ports, confirmed: (request) => this.#resolve(request) });
	}

	/** Number of tracked leases, or 0 if this member is not the leader. */
	get size(): number {
		return this.#leadership?.schedule.size ?? 0;
	}

	/** Handles a renewal or TTL query. Responds with `not_leader` unless this member is the leader and has loaded all leases. */
	request(message: LeaseRequestMessage): void {
		if (this.#leadership?.isLoaded === true) {
			this.requests.add(message);
		} else {
			this.requests.refuse(message, CODES.not_leader.code);
		}
	}

	/** Starts or stops the lessor according to `leadingTerm`. Called when the role or the applied term may have changed. */
	followRole(): void {
		const term = this.#ports.isSuspended() ? null : this.#ports.commands.leadingTerm;
		if (term !== this.#term) {
			this.#term = term;
			this.#leadership = term === null ? null : new Leadership(this.#options);
			this.requests.failAll();
		}
	}

	/** Called after each applied batch, with the batch's lease changes in log order. */
	applied(index: Index, changes: readonly LeaseChange[]): void {
		const schedule = this.#leadership?.schedule;
		if (schedule !== undefined) {
			for (const change of changes) {
				if (change.kind === 'granted') {
					schedule.add({ id: change.id, ttl: change.ttl, remaining: 0 }, 0);
				} else if (change.kind === 'revoked') {
					schedule.remove(change.id);
				}
			}
		}
		this.followRole();
		this.requests.appliedTo(index);
	}

	tick(): void {
		const leadership = this.#leadership;
		if (leadership !== null && !this.isWithoutQuorum) {
			leadership.schedule.tick();
			leadership.backoffTicks = Math.max(0, leadership.backoffTicks - 1);
			this.#expireSome(leadership);
			this.#checkpointSome(leadership);
		}
	}

	flush(): void {
		const leadership = this.#leadership;
		if (leadership !== null) {
			this.#loadSome(leadership);
			this.#clearSome(leadership);
		}
	}

	/** Loads a limited number of leases per iteration, so that a new leader stays responsive. */
	#loadSome(leadership: Leadership): void {
		if (leadership.isLoaded) {
			return;
		}
		let count = 0;
		this.#ports.read((view) =>
			LEASES.scan(view, leadership.loadedTo, (record) => {
				leadership.schedule.add(record, this.#options.extensionTicks);
				leadership.loadedTo = record.id;
				count += 1;
				return count < LEASES_LOADED_MAX;
			}),
		);
		leadership.isLoaded = count < LEASES_LOADED_MAX;
		if (leadership.isLoaded) {
			this.#ports.logger.log('info', 'tracking lease expiry', { term: this.#term, leases: leadership.schedule.size });
		} else {
			this.#ports.executor.run(NOOP);
		}
	}

	/** A `lost` outcome needs no handling: leadership has ended, and `followRole` fails the waiting requests. */
	#expireSome(leadership: Leadership): void {
		while (leadership.expiriesInFlight < LEASE_EXPIRY_INFLIGHT_MAX && leadership.backoffTicks === 0) {
			const ids = this.#takeExpired(leadership);
			if (ids.length === 0) {
				return;
			}
			leadership.expiriesInFlight += 1;
			const isProposed = this.#ports.commands.propose(COMMAND_KIND.lease_expire, encodeLeaseExpire(ids), (outcome) => {
				if (outcome.kind !== 'lost') {
					this.#expirySettled(leadership, ids, outcome);
				}
			});
			if (!isProposed) {
				this.#expirySettled(leadership, ids, { kind: 'refused', code: CODES.too_many_requests.code });
			}
		}
	}

	/**
	 * Takes expired leases for one command, until the limit on leases or keys is reached. A lease is never split across commands. A lease whose
	 * renewal is waiting for this member is spared, because its client is alive.
	 */
	#takeExpired({ schedule }: Leadership): bigint[] {
		const ids: bigint[] = [];
		const spared: bigint[] = [];
		this.#ports.read((view) => {
			let keys = 0;
			let renewing: ReadonlySet<bigint> | null = null;
			while (ids.length < LEASE_EXPIRIES_MAX && keys < LEASE_EXPIRY_KEYS_MAX) {
				const lease = schedule.takeExpired();
				if (lease === null) {
					return;
				}
				renewing ??= this.requests.renewing();
				if (renewing.has(lease.id)) {
					spared.push(lease.id);
					continue;
				}
				ids.push(lease.id);
				LEASES.scanKeys(view, lease.id, () => {
					keys += 1;
					return keys < LEASE_EXPIRY_KEYS_MAX;
				});
			}
		});
		for (const id of spared) {
			schedule.cancelRevoke(id);
		}
		return ids;
	}

	#expirySettled(leadership: Leadership, ids: readonly bigint[], outcome: LeaderOutcome): void {
		leadership.expiriesInFlight -= 1;
		if (outcome.kind === 'refused') {
			leadership.backoffTicks = 1;
		} else if (outcome.kind === 'settled' && outcome.code !== CODES.ok.code) {
			// The command was rejected because of an alarm. Alarms persist and each attempt costs a log entry, so back off for longer.
			leadership.backoffTicks = REJECTED_BACKOFF_TICKS;
		}
		for (const id of ids) {
			// If the command succeeded, `applied` has already removed the lease. Otherwise the lease stays expired, unless a waiting renewal extends it.
			leadership.schedule.cancelRevoke(id);
			const waiting = leadership.expiring.get(id) ?? [];
			leadership.expiring.delete(id);
			for (const request of waiting) {
				this.#resolve(request);
			}
		}
		this.#expireSome(leadership);
	}

	#checkpointSome(leadership: Leadership): void {
		if (leadership.isCheckpointing) {
			return;
		}
		const rows: Checkpoint[] = [];
		while (rows.length < LEASE_CHECKPOINTS_MAX) {
			const row = leadership.schedule.takeCheckpoint();
			if (row === null) {
				break;
			}
			rows.push(row);
		}
		// A rejected checkpoint is not retried. This is safe: the previous checkpoint has a longer TTL, so a new leader cannot expire the lease early.
		leadership.isCheckpointing =
			rows.length > 0 &&
			this.#ports.commands.propose(COMMAND_KIND.lease_checkpoint, encodeLeaseCheckpoint(rows), () => {
				leadership.isCheckpointing = false;
			});
	}

	#clearSome(leadership: Leadership): void {
		while (leadership.toClear.length > 0) {
			const ids = leadership.toClear.splice(0, LEASE_CHECKPOINTS_MAX);
			const body = encodeLeaseCheckpoint(ids.map((id) => ({ id, remaining: 0 })));
			const isProposed = this.#ports.commands.propose(COMMAND_KIND.lease_checkpoint, body, (outcome) => {
				if (outcome.kind !== 'lost') {
					this.#cleared(leadership, ids, outcome.kind === 'settled' && outcome.code === CODES.ok.code);
				}
			});
			if (!isProposed) {
				this.#cleared(leadership, ids, false);
			}
		}
	}

	#cleared(leadership: Leadership, ids: readonly bigint[], isDone: boolean): void {
		for (const id of ids) {
			const waiting = leadership.clearing.get(id) ?? [];
			leadership.clearing.delete(id);
			if (isDone) {
				leadership.schedule.checkpointCleared(id);
			}
			for (const request of waiting) {
				if (isDone) {
					this.#resolve(request);
				} else {
					request.fail(CODES.not_leader.code);
				}
			}
		}
	}

	/** Called once leadership is confirmed and the store has applied every earlier entry that could affect the lease. */
	#resolve(request: LessorRequest): void {
		const leadership = this.#leadership;
		if (leadership === null) {
			request.fail(CODES.not_leader.code);
			return;
		}
		const { schedule } = leadership;
		const lease = schedule.get(request.id);
		if (lease === null) {
			request.resolve(0, 0);
		} else if (!request.renew) {
			request.resolve(schedule.remainingSeconds(lease.id), lease.ttl);
		} else if (lease.isRevoking) {
			// Wait for the outcome of the expiry. Otherwise the lease could be revoked after its renewal was acknowledged (etcd-io/etcd#20616).
			waitIn(leadership.expiring, request);
		} else if (lease.hasCheckpoint) {
			// A new leader would resume from the checkpointed TTL and lose this renewal, so the checkpoint must be cleared first.
			if (waitIn(leadership.clearing, request)) {
				schedule.holdCheckpoints(lease.id);
				leadership.toClear.push(lease.id);
			}
		} else {
			schedule.renew(lease.id);
			this.renewals += 1;
			request.resolve(lease.ttl, lease.ttl);
		}
	}
}

/** Returns true if this is the first request that waits for the lease. */
function waitIn(waiting: Map<bigint, LessorRequest[]>, request: LessorRequest): boolean {
	const requests = waiting.getOrInsertComputed(request.id, (): LessorRequest[] => []);
	requests.push(request);
	return requests.length === 1;
}
