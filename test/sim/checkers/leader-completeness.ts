/** Checks that a committed entry is in the log of every later leader ("Leader Completeness", figure 3 of the Raft paper). */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import type { ShadowLogs } from './shadow-logs.ts';
import type { StateMachineSafety } from './state-machine-safety.ts';

export class LeaderCompleteness extends NoopObserver {
	readonly #shadows: ShadowLogs;
	readonly #applied: StateMachineSafety;

	constructor(shadows: ShadowLogs, applied: StateMachineSafety) {
		super();
		this.#shadows = shadows;
		this.#applied = applied;
	}

	override onMessage(member: ObservedMember, _from: Address, to: string, message: AnyMessage): void {
		if (message.kind !== 'role_changed' || message.role !== 'leader' || to !== 'peer/0') {
			return;
		}
		const first = this.#shadows.firstOf(member.slot);
		for (const { index, term } of this.#applied.entries.slice(Math.max(0, first - 1))) {
			// A leader need not have entries of later terms, because it may have been paused while they were committed.
			if (index >= first && term < message.term) {
				const held = this.#shadows.termAt(member.slot, index);
				verify(
					held === term,
					'leader completeness',
					() =>
						`member ${member.slot} leads term ${message.term} with ${held === null ? 'no entry' : `term ${held}`} at index ${index}, but the committed entry has term ${term}`,
				);
			}
		}
	}
}
