/**
 * Checks that no log ever drops or replaces a committed entry (thesis 3.6.3). A member's log may lag behind the committed log, but never contradict
 * it.
 */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { durableTermAt } from './promised-log.ts';
import type { ShadowLogs } from './shadow-logs.ts';
import type { StateMachineSafety } from './state-machine-safety.ts';

export class CommittedStays extends NoopObserver {
	readonly #shadows: ShadowLogs;
	readonly #applied: StateMachineSafety;

	/** Must be notified before the shadow logs, because it inspects the log as it was before the append. */
	constructor(shadows: ShadowLogs, applied: StateMachineSafety) {
		super();
		this.#shadows = shadows;
		this.#applied = applied;
	}

	override onMessage(member: ObservedMember, _from: Address, _to: string, message: AnyMessage): void {
		if (message.kind !== 'append' || message.truncateFrom === null) {
			return;
		}
		const index = message.truncateFrom;
		const committed = this.#applied.entries[index - 1];
		const held = this.#shadows.termAt(member.slot, index) ?? durableTermAt(member.log.promised, index);
		verify(
			committed === undefined || held !== committed.term,
			'committed stays',
			() => `member ${member.slot} drops entry ${index} of term ${held}, which is committed`,
		);
	}
}
