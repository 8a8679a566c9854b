/**
 * Checks that no lease expires early (etcd-io/etcd#15247, etcd-io/etcd#20616). After each grant, renewal or TimeToLive request, the lease must last
 * for the TTL in the response, as measured by the fastest possible clock. No member may renew or report a lease that ended before the request was
 * sent, or deny one that still exists.
 */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { LeaseRecord, ObservedLease } from '../lease-record.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { SECOND } from '../timeline.ts';
import { verify } from '../verdict.ts';
import type { Replay } from './replay.ts';
import type { ReplayedLease } from './replayed-leases.ts';

export class LeasesNotEarly extends NoopObserver {
	readonly #now: () => number;
	/** The time at which each entry was first known to be committed, by index. */
	readonly #times: number[] = [];
	checked = 0;
	expired = 0;

	constructor(now: () => number) {
		super();
		this.#now = now;
	}

	override onMessage(_member: ObservedMember, from: Address, _to: string, message: AnyMessage): void {
		if (message.kind === 'apply' && from.role === 'raft') {
			for (let index = message.first; index < message.first + message.terms.length; index++) {
				this.#times[index] ??= this.#now();
			}
		}
	}

	check({ responses }: LeaseRecord, replay: Replay, driftPercent: number): void {
		for (const response of responses) {
			this.checked++;
			const lease = replay.leases.all.get(response.id);
			verify(
				lease !== undefined,
				'acknowledged leases are there',
				() => `member ${response.member} reported lease ${response.id}, which is not in the log`,
			);
			const ended = lease.endedBy === 0 ? Number.POSITIVE_INFINITY : this.#timeOf(lease.endedBy);
			if (response.seconds > 0) {
				this.#checkLifetime(response, lease, ended, driftPercent);
			} else {
				verify(
					ended <= response.returned,
					'leases are there',
					() => `member ${response.member} reported lease ${response.id} as not found, but it only ended at ${ended}`,
				);
			}
		}
		this.expired += [...replay.leases.all.values()].filter(({ isExpired }) => isExpired).length;
	}

	#checkLifetime({ kind, member, id, seconds, invoked }: ObservedLease, lease: ReplayedLease, ended: number, driftPercent: number): void {
		verify(
			kind === 'granted' || invoked <= ended,
			'ended leases are gone',
			() =>
				`lease ${id} was ${kind} by member ${member} for a request sent at ${invoked}, but it had already ended (entry ${lease.endedBy} at ${ended})`,
		);
		const earliestExpiry = invoked + (seconds * SECOND * (100 - driftPercent)) / 100;
		verify(
			!lease.isExpired || ended >= earliestExpiry,
			'leases do not end early',
			() => `lease ${id} was ${kind} by member ${member} with ${seconds} s left at ${invoked}, but expired at ${ended}`,
		);
	}

	#timeOf(index: number): number {
		return this.#times[index] ?? Number.POSITIVE_INFINITY;
	}
}
