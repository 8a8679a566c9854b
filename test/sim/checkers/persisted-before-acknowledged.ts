/**
 * Checks that state is durable before a message that depends on it is sent: the term and vote before a vote or vote request, and the entries before
 * an append is acknowledged (figure 2 of the Raft paper: "updated on stable storage before responding to RPCs").
 */
import type { Envelope } from '../../../src/raft/message.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { durableState } from './promised-log.ts';

const PROPERTY = 'persisted before acknowledged';

export class PersistedBeforeAcknowledged extends NoopObserver {
	/** Maps (member, term) to the candidate that the member voted for, according to the messages that it sent. */
	readonly #votes = new Map<string, number>();

	override onSend(member: ObservedMember, envelope: Envelope): void {
		const { term, to, message } = envelope;
		const contents = member.log.promised;
		if (message.kind === 'vote_reply' && message.granted) {
			this.#checkVote(member, term, to);
		} else if (message.kind === 'vote_request') {
			this.#checkVote(member, term, member.slot);
		} else if (message.kind === 'append_accepted' || (message.kind === 'heartbeat_status' && message.match > 0)) {
			const state = durableState(contents);
			// A heartbeat reply may report an installed snapshot before the log is reset. After a crash, the log's mark completes that reset.
			const installed = message.kind === 'heartbeat_status' && contents.mark?.index === message.match ? message.match : 0;
			const durableLast = Math.max(state.last, contents.before.index, installed);
			verify(state.term >= term, PROPERTY, () => `member ${member.slot} acknowledges entries in term ${term}, but its durable term is ${state.term}`);
			// A later leader may have truncated the log since. The acknowledgment then has a stale term and no effect.
			verify(
				message.match <= durableLast || state.term > term,
				PROPERTY,
				() => `member ${member.slot} acknowledges entries up to ${message.match}, but its durable log ends at ${durableLast}`,
			);
		}
	}

	#checkVote(member: ObservedMember, term: number, candidate: number): void {
		const state = durableState(member.log.promised);
		verify(
			state.term > term || (state.term === term && state.vote === candidate),
			PROPERTY,
			() => `member ${member.slot} votes for ${candidate} in term ${term}, but its disk has term ${state.term} and vote ${state.vote}`,
		);
		const key = `${member.slot}/${term}`;
		const former = this.#votes.get(key) ?? candidate;
		verify(former === candidate, 'one vote a term', () => `member ${member.slot} votes for both ${former} and ${candidate} in term ${term}`);
		this.#votes.set(key, candidate);
	}
}
