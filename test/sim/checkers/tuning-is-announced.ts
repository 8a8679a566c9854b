/**
 * Checks that Raft is notified of the election timeout in its member's store, whether that came from an entry, a snapshot or a restart. Otherwise
 * members with the same applied index would use different timeouts. The check runs at the next commit, when all messages of the previous commit have
 * been sent.
 */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { tunedElection } from '../../../src/state/members/tuning-record.ts';
import type { MemoryEngine } from '../../support/storage/memory-engine.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';

interface StoredTimeout {
	readonly milliseconds: number | null;
	readonly at: number;
}

export class TuningIsAnnounced extends NoopObserver {
	readonly #now: () => number;
	/** Per process: the timeout last reported to Raft, and the timeout in the store at its last commit. */
	readonly #reported = new Map<number, number>();
	readonly #stored = new Map<number, StoredTimeout>();
	checked = 0;

	constructor(now: () => number) {
		super();
		this.#now = now;
	}

	override onCommit({ slot, epoch }: ObservedMember, engine: MemoryEngine): void {
		const stored = this.#stored.get(epoch);
		const at = this.#now();
		if (stored !== undefined && stored.at < at) {
			const reported = this.#reported.get(epoch) ?? null;
			this.checked += reported === null ? 0 : 1;
			verify(
				reported === stored.milliseconds,
				'tuning is announced',
				() => `member ${slot}: Raft was notified of ${reported} ms, but the store had ${stored.milliseconds} ms`,
			);
		}
		this.#stored.set(epoch, { milliseconds: engine.read(tunedElection), at });
	}

	override onMessage({ epoch }: ObservedMember, from: Address, to: string, message: AnyMessage): void {
		if (from.role === 'store' && to === 'raft/0' && message.kind === 'tuned') {
			this.#reported.set(epoch, message.electionMilliseconds);
		}
	}
}
