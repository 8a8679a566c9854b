/**
 * Checks that a member accepts the leader's offer of a read index only with a quorum of witnesses, and that every witness really is in the term that it
 * reports. As in reads-are-confirmed.ts, a violation seldom makes a read stale.
 */
import type { Slot } from '../../../src/base/brand.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import { decodeEnvelope } from '../../../src/protocol/peer-codec.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { Envelope } from '../../../src/raft/message.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { isQuorum, type MembershipFacts } from './membership-facts.ts';

/** What has reached a member about one batch of its reads. */
interface Evidence {
	/** The position of the batch's first message in the order of events. */
	readonly sentAt: number;
	readonly term: number;
	readonly witnesses: Set<Slot>;
	readonly offered: Set<number>;
	readonly confirmed: Set<number>;
}

interface Reader {
	term: number;
	/** The last time at which the process was the leader. */
	ledUntil: number;
	/** When each pending read was requested, by request ID. */
	readonly requests: Map<number, number>;
	readonly batches: Evidence[];
	readonly byContext: Map<number, Evidence>;
}

export class OffersAreWitnessed extends NoopObserver {
	readonly #facts: MembershipFacts;
	#now = 0;
	/** By process. */
	readonly #readers = new Map<number, Reader>();

	constructor(facts: MembershipFacts) {
		super();
		this.#facts = facts;
	}

	override onMessage({ slot, epoch }: ObservedMember, from: Address, _to: string, message: AnyMessage): void {
		const reader = this.#readerOf(epoch);
		this.#now++;
		if (message.kind === 'role_changed') {
			reader.term = message.term;
			reader.ledUntil = message.role === 'leader' ? Number.POSITIVE_INFINITY : Math.min(reader.ledUntil, this.#now);
		} else if (message.kind === 'read_index' || message.kind === 'lease_read_index' || (message.kind === 'query' && message.topic === 'witness')) {
			reader.requests.set(message.kind === 'query' ? message.about : message.requestId, this.#now);
		} else if (message.kind === 'send' && from.role === 'raft') {
			for (const [, , , bytes] of message.frames) {
				this.#sent(reader, decodeEnvelope(bytes));
			}
		} else if (message.kind === 'received') {
			received(reader, decodeEnvelope(message.bytes));
		} else if (message.kind === 'read_granted') {
			this.#granted(slot, reader, message);
		}
	}

	#sent(reader: Reader, envelope: Envelope | null): void {
		if (envelope === null) {
			return;
		}
		const { from, term, message } = envelope;
		if (message.kind === 'witness_reply') {
			verify(term >= reader.term, 'offers are witnessed', () => `member ${from} confirms term ${term}, but is in term ${reader.term}`);
		} else if ((message.kind === 'read_request' || message.kind === 'forward_read') && !reader.byContext.has(message.context)) {
			const evidence = { sentAt: this.#now, term, witnesses: new Set([from]), offered: new Set<number>(), confirmed: new Set<number>() };
			reader.batches.push(evidence);
			reader.byContext.set(message.context, evidence);
		}
	}

	#granted(slot: Slot, reader: Reader, { requestId, index }: { readonly requestId: number; readonly index: number }): void {
		const began = reader.requests.get(requestId) ?? this.#now;
		reader.requests.delete(requestId);
		if (reader.ledUntil > began) {
			return;
		}
		// An offer is the leader's commit index, so the leader had applied the last change up to that index, or the one before.
		const memberships = this.#facts.inEffectAt(index);
		const isProof = ({ confirmed, offered, witnesses }: Evidence): boolean =>
			confirmed.has(index) || (offered.has(index) && memberships.some((membership) => isQuorum(membership, (voter) => witnesses.has(voter))));
		verify(
			reader.batches.slice(reader.batches.findLastIndex(({ sentAt }) => sentAt < began) + 1).some(isProof),
			'offers are witnessed',
			() => `member ${slot} reads at index ${index}, but no quorum has confirmed the leader's term since the read began`,
		);
	}

	#readerOf(epoch: number): Reader {
		const reader = this.#readers.get(epoch) ?? { term: 0, ledUntil: 0, requests: new Map(), batches: [], byContext: new Map() };
		this.#readers.set(epoch, reader);
		return reader;
	}
}

function received(reader: Reader, envelope: Envelope | null): void {
	if (envelope === null || !('context' in envelope.message)) {
		return;
	}
	const { from, term, message } = envelope;
	const evidence = reader.byContext.get(message.context);
	if (message.kind === 'read_reply') {
		evidence?.confirmed.add(message.index);
	} else if (message.kind === 'witness_reply' && evidence?.term === term) {
		evidence.witnesses.add(from);
	} else if (message.kind === 'read_offer' && evidence?.term === term) {
		evidence.witnesses.add(from);
		evidence.offered.add(message.index);
	}
}
