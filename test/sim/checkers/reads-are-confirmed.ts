/**
 * Checks that a leader grants a forwarded read only if a quorum has shown, since the read was sent, that it is still in the leader's term (thesis
 * 6.4). A violation makes a read stale only if another leader has just been elected, which is too rare to rely on.
 */
import type { Slot } from '../../../src/base/brand.ts';
import type { Envelope } from '../../../src/raft/message.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { isQuorum, type MembershipFacts } from './membership-facts.ts';

export class ReadsAreConfirmed extends NoopObserver {
	readonly #facts: MembershipFacts;
	/** Counts the sent messages, to put them in order. */
	#count = 0;
	/** When each (member, context) was forwarded, and when each (member, term) last sent a heartbeat reply or a read. */
	readonly #reads = new Map<string, number>();
	readonly #confirmations = new Map<string, number>();

	constructor(facts: MembershipFacts) {
		super();
		this.#facts = facts;
	}

	override onSend({ slot }: ObservedMember, { to, term, message }: Envelope): void {
		this.#count++;
		const isRead = message.kind === 'forward_read' || message.kind === 'read_request';
		// A request may be repeated with the same context.
		if (isRead && !this.#reads.has(`${slot}/${message.context}`)) {
			this.#reads.set(`${slot}/${message.context}`, this.#count);
		}
		if (isRead || message.kind === 'heartbeat_reply' || message.kind === 'heartbeat_status') {
			this.#confirmations.set(`${slot}/${term}`, this.#count);
		} else if (message.kind === 'read_reply' && message.index > 0) {
			const sentAt = this.#reads.get(`${to}/${message.context}`) ?? 0;
			const hasConfirmed = (voter: Slot): boolean => voter === slot || (this.#confirmations.get(`${voter}/${term}`) ?? 0) >= sentAt;
			// The leader may have applied further changes while the read was waiting.
			const memberships = [...this.#facts.inEffectAt(message.index), ...this.#facts.history.filter(({ index }) => index > message.index)];
			verify(
				memberships.some((membership) => isQuorum(membership, hasConfirmed)),
				'reads are confirmed',
				() => `member ${slot} grants a read to member ${to}, but no quorum has confirmed term ${term} since the read was sent`,
			);
		}
	}
}
