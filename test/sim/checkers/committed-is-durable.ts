/**
 * Checks the commit rule. An entry is committed only once a quorum has it on disk. The leader's own copy counts only after the fsync
 * (etcd-io/etcd#14370). Replicas are counted only for entries of the leader's term (figure 8 of the paper). Other members learn of commits from a
 * leader, or commit on its promise. Only a leader commits a membership change.
 */
import type { Slot } from '../../../src/base/brand.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { Envelope } from '../../../src/raft/message.ts';
import { ENTRY_KIND } from '../../../src/raft/state.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { isQuorum, type MembershipFacts } from './membership-facts.ts';
import { isDurable } from './promised-log.ts';
import type { ShadowLogs } from './shadow-logs.ts';

const PROPERTY = 'committed is durable';

export class CommittedIsDurable extends NoopObserver {
	readonly #shadows: ShadowLogs;
	readonly #facts: MembershipFacts;
	readonly #members: () => readonly ObservedMember[];
	/** The term in which each member has reported itself as leader. */
	readonly #leaderTerms = new Map<Slot, number>();
	/** The term of a leader that has stepped down. It is kept until the member's next append, which may be the first to report its last commit. */
	readonly #formerLeaderTerms = new Map<Slot, number | undefined>();
	/** For each member, the highest index that the leader of each term has promised to it. */
	readonly #promises = new Map<Slot, Map<number, number>>();
	/** The membership changes that any log has had, as index/term. */
	readonly #changes = new Set<string>();
	/** The highest index known to be committed. Entry 1, the initial membership, is committed without a vote. */
	#highestCommit = 1;
	#checked = 1;

	constructor(shadows: ShadowLogs, facts: MembershipFacts, members: () => readonly ObservedMember[]) {
		super();
		this.#shadows = shadows;
		this.#facts = facts;
		this.#members = members;
	}

	override onLogOpened(member: ObservedMember): void {
		this.#leaderTerms.delete(member.slot);
		this.#formerLeaderTerms.delete(member.slot);
	}

	override onMessage(member: ObservedMember, _from: Address, to: string, message: AnyMessage): void {
		if (message.kind === 'role_changed' && to === 'peer/0') {
			if (message.role === 'leader') {
				this.#leaderTerms.set(member.slot, message.term);
			} else if (this.#leaderTerms.has(member.slot)) {
				this.#formerLeaderTerms.set(member.slot, this.#leaderTerms.get(member.slot));
				this.#leaderTerms.delete(member.slot);
			}
		} else if (message.kind === 'append') {
			message.kinds.forEach((kind, i) => {
				if (kind === ENTRY_KIND.membership) {
					this.#changes.add(`${message.first + i}/${message.terms[i]}`);
				}
			});
			this.#onCommitIndex(member, message.commit, this.#leaderTerms.get(member.slot) ?? this.#formerLeaderTerms.get(member.slot));
			this.#formerLeaderTerms.delete(member.slot);
		} else if (message.kind === 'apply') {
			const last = message.first + message.terms.length - 1;
			if (last > this.#highestCommit && !this.#leaderTerms.has(member.slot) && !this.#formerLeaderTerms.has(member.slot)) {
				this.#checkPromise(member, last);
			}
			this.#onCommitMention(member, last);
		}
	}

	override onSend(member: ObservedMember, { to, term, message }: Envelope): void {
		if (message.kind === 'append_request') {
			this.#onCommitIndex(member, message.commit, term);
		} else if (message.kind === 'heartbeat') {
			this.#onCommitMention(member, message.commit);
		} else if (message.kind === 'committed') {
			this.#onCommitMention(member, message.index);
		} else if (message.kind === 'commit_promise') {
			this.#promises.set(to, (this.#promises.get(to) ?? new Map()).set(term, message.index));
		}
	}

	/** The member must have been promised the index, and must have an entry of the promise's term on disk, at that index or after it. */
	#checkPromise({ slot, log }: ObservedMember, index: number): void {
		for (let each = this.#highestCommit + 1; each <= index; each++) {
			const isChange = this.#changes.has(`${each}/${this.#shadows.termAt(slot, each)}`);
			verify(!isChange, PROPERTY, () => `member ${slot} commits the membership change in entry ${each} before any leader has`);
		}
		const { terms, last } = log.promised;
		const isPromised = [...(this.#promises.get(slot) ?? [])].some(
			([term, promised]) => promised >= index && last >= index && terms.some((run) => run.term === term),
		);
		verify(
			isPromised,
			PROPERTY,
			() => `member ${slot} considers entry ${index} committed, but no leader has reported that, and no promise covers it`,
		);
	}

	/**
	 * Handles an index that was capped by the message size or the receiver's log. The actual commit index may be higher, and only that one has to be in
	 * the leader's term.
	 */
	#onCommitMention(member: ObservedMember, index: number): void {
		this.#checkDisks(member, index);
		this.#highestCommit = Math.max(this.#highestCommit, index);
	}

	#onCommitIndex(member: ObservedMember, commit: number, leaderTerm: number | undefined): void {
		if (commit <= this.#highestCommit) {
			return;
		}
		const { slot } = member;
		const term = this.#shadows.termAt(slot, commit);
		if (leaderTerm === undefined) {
			this.#checkPromise(member, commit);
		} else {
			verify(
				term === leaderTerm,
				PROPERTY,
				() => `member ${slot}, leader of term ${leaderTerm}, commits entry ${commit} of term ${term} by counting replicas`,
			);
		}
		this.#onCommitMention(member, commit);
	}

	#checkDisks({ slot }: ObservedMember, index: number): void {
		const term = this.#shadows.termAt(slot, index);
		if (index <= this.#checked || term === null) {
			return;
		}
		this.#checked = index;
		const holding = new Set(
			this.#members()
				.filter(({ log }) => isDurable(log.promised, index, term))
				.map((member) => member.slot),
		);
		const memberships = this.#facts.inEffectAt(index);
		verify(
			memberships.length === 0 || memberships.some((membership) => isQuorum(membership, (each) => holding.has(each))),
			PROPERTY,
			() =>
				`member ${slot} considers entry ${index} committed, but it is durable only on ${[...holding].join(' ') || 'no member'}, which is not a quorum of ${JSON.stringify(memberships)}`,
		);
	}
}
