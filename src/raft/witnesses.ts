/**
 * Reads in one round trip. A read index is valid once a quorum is known to have been in the leader's term after the read began. A member that attests
 * this is a witness. The reading member and the leader are the first two. If they are not a quorum, the reading member queries the other voters while
 * it waits for the leader (forwarded-reads.ts). docs/internals/consensus.md has the safety argument.
 */
import type { Index, Slot, Term } from '../base/brand.ts';
import { isQuorum, isVoter, membersOf } from './quorum.ts';
import type { Membership } from './state.ts';

/** States that `member` was still in `term` after the read had begun. That is all that its heartbeat reply would prove. */
export interface Witness {
	readonly member: Slot;
	readonly term: Term;
	/** The member had committed no later entry on a promise. Null for a ForwardRead, which does not carry it. */
	readonly match: Index | null;
	/** True if the member uses the result only after it has confirmed the term with a quorum itself. */
	readonly confirmsTerm: boolean;
}

/** What a member that forwards a read knows about itself and the cluster. */
export interface ReadingMember {
	readonly self: Slot;
	readonly leader: Slot;
	readonly term: Term;
	readonly durableMatch: Index;
	readonly membership: Membership;
	readonly reachable: ReadonlySet<Slot>;
}

const NO_WITNESSES: readonly Slot[] = [];

/** Returns the voters to query besides the leader. The list is empty if none is needed, or if too few are available to complete a quorum. */
export function otherWitnesses({ self, leader, membership, reachable }: ReadingMember): readonly Slot[] {
	if (!reachable.has(leader) || membership.voters.length === 0 || isQuorum(membership, [self, leader])) {
		return NO_WITNESSES;
	}
	const others = membersOf(membership).filter((slot) => slot !== self && slot !== leader && isVoter(membership, slot) && reachable.has(slot));
	return isQuorum(membership, [self, leader, ...others]) ? others : NO_WITNESSES;
}
