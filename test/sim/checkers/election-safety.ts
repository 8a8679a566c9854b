/** Checks that a term has at most one leader ("Election Safety", figure 3 of the Raft paper), based on reported roles and on the messages sent. */
import type { Slot } from '../../../src/base/brand.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { Envelope } from '../../../src/raft/message.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';

export class ElectionSafety extends NoopObserver {
	readonly #leaders = new Map<number, Slot>();

	get elections(): number {
		return this.#leaders.size;
	}

	override onMessage(member: ObservedMember, _from: Address, _to: string, message: AnyMessage): void {
		if (message.kind === 'role_changed' && message.role === 'leader') {
			this.#recordLeader(message.term, member.slot);
		}
	}

	override onSend(member: ObservedMember, { term, message }: Envelope): void {
		if (message.kind === 'append_request' || message.kind === 'heartbeat' || message.kind === 'timeout_now') {
			this.#recordLeader(term, member.slot);
		}
	}

	#recordLeader(term: number, slot: Slot): void {
		const former = this.#leaders.get(term) ?? slot;
		verify(former === slot, 'election safety', () => `members ${former} and ${slot} both lead term ${term}`);
		this.#leaders.set(term, slot);
	}
}
