/**
 * Checks that a leader requested votes from a quorum of the voters in its store's applied membership, and from no other member (thesis 4.1, 4.3). A
 * campaign based on an outdated membership, such as the one from before a snapshot, contacts the wrong members or too few.
 */
import type { Slot } from '../../../src/base/brand.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { Envelope } from '../../../src/raft/message.ts';
import type { Membership } from '../../../src/raft/state.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { isQuorum, membershipIn } from './membership-facts.ts';

interface View {
	/** Memberships that the store has reported, newest last. Raft may not have processed the newest one yet. */
	readonly reported: Membership[];
	/** Messages that Raft has sent since the last report. Beyond MESSAGES_UNTIL_PROCESSED, Raft is assumed to have processed that report. */
	raftMessages: number;
}

const MESSAGES_UNTIL_PROCESSED = 60;

export class CampaignMembership extends NoopObserver {
	readonly #views = new Map<number, View>();
	/** Recipients of vote requests, by process and term. */
	readonly #contacted = new Map<string, Set<Slot>>();

	override onSend(member: ObservedMember, { term, to, message }: Envelope): void {
		if (message.kind === 'vote_request') {
			const key = `${member.epoch}/${term}`;
			this.#contacted.set(key, (this.#contacted.get(key) ?? new Set()).add(to));
		}
	}

	override onMessage(member: ObservedMember, from: Address, to: string, message: AnyMessage): void {
		const membership = from.role === 'store' ? membershipIn(message) : null;
		const view = this.#views.get(member.epoch) ?? { reported: [], raftMessages: 0 };
		this.#views.set(member.epoch, view);
		if (membership !== null) {
			view.reported.push(membership);
			view.raftMessages = 0;
		} else if (from.role === 'raft') {
			view.raftMessages++;
		}
		if (message.kind === 'role_changed' && message.role === 'leader' && to === 'peer/0') {
			this.#checkLeader(member, message.term, view);
		}
	}

	#checkLeader({ epoch, slot }: ObservedMember, term: number, { reported, raftMessages }: View): void {
		const contacted = this.#contacted.get(`${epoch}/${term}`) ?? new Set<Slot>();
		const views = reported.slice(raftMessages > MESSAGES_UNTIL_PROCESSED ? -1 : -2);
		// Not every voter has to be contacted, because the peer links may not yet know a member that the store knows.
		const matches = (view: Membership): boolean =>
			[...contacted].every((each) => view.voters.includes(each) || view.votersOutgoing.includes(each)) &&
			isQuorum(view, (each) => each === slot || contacted.has(each));
		verify(
			views.length === 0 || views.some(matches),
			'campaign membership',
			() =>
				`member ${slot} leads term ${term} after requesting votes from ${[...contacted].join(' ') || 'no member'}, but its store has applied ${JSON.stringify(views)}`,
		);
	}
}
