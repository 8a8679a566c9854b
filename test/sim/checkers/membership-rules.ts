/**
 * Checks the rules of membership changes (thesis 4.1 to 4.3):
 * - An entry yields the same membership on every member.
 * - Voters change one at a time, or through a joint configuration.
 * - At most one change is in progress.
 * - Learners neither vote nor lead.
 * - Slots and IDs are never reused.
 */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { ENTRY_KIND, type Membership } from '../../../src/raft/state.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { type MembershipFacts, membershipIn } from './membership-facts.ts';

const PROPERTY = 'membership';

export class MembershipRules extends NoopObserver {
	readonly #facts: MembershipFacts;
	readonly #byIndex = new Map<number, string>();
	readonly #ids = new Map<number, string>();
	readonly #removedIds = new Set<string>();
	/** Per process: the applied index, the current membership, the indexes of membership entries in its log, and the term that it leads. */
	readonly #applied = new Map<number, number>();
	readonly #views = new Map<number, Membership>();
	readonly #pending = new Map<number, Set<number>>();
	readonly #leaderTerms = new Map<number, number>();
	changes = 0;

	/** `facts` must be notified before this checker. */
	constructor(facts: MembershipFacts) {
		super();
		this.#facts = facts;
	}

	override onMessage(member: ObservedMember, from: Address, to: string, message: AnyMessage): void {
		if (from.role === 'store') {
			const membership = membershipIn(message);
			if (membership !== null && membership.index > 0) {
				this.#checkMembership(member, membership);
			}
		}
		switch (message.kind) {
			case 'applied':
				this.#applied.set(member.epoch, message.upTo);
				return;
			case 'restored':
				this.#applied.set(member.epoch, message.index);
				return;
			case 'store_opened':
				this.#applied.set(member.epoch, message.applied);
				return;
			case 'members_changed':
				this.#checkTable(
					member,
					message.members.map(({ slot }) => slot),
					message.members.map(({ id }) => id),
					message.removed,
				);
				return;
			case 'role_changed':
				if (to === 'peer/0') {
					this.#checkRole(member, message.role, message.term);
				}
				return;
			case 'append':
				this.#checkAppend(member, message);
				return;
			default:
		}
	}

	#checkMembership(member: ObservedMember, membership: Membership): void {
		const { index, voters, votersOutgoing, learners, learnersNext } = membership;
		const text = JSON.stringify(membership);
		const former = this.#byIndex.get(index) ?? text;
		verify(former === text, PROPERTY, () => `entry ${index} yielded the membership ${former}, but ${text} on member ${member.slot}`);
		this.#views.set(member.epoch, membership);
		if (this.#byIndex.has(index)) {
			return;
		}
		this.#byIndex.set(index, text);
		this.changes++;
		verify(voters.length > 0, PROPERTY, () => `the membership has no voters: ${text}`);
		const areDisjoint =
			[...learners, ...learnersNext].every((slot) => !voters.includes(slot)) && learners.every((slot) => !votersOutgoing.includes(slot));
		verify(areDisjoint, PROPERTY, () => `a learner is also a voter: ${text}`);
		const before = this.#facts.history[this.#facts.history.findIndex((each) => each.index === index) - 1];
		if (before !== undefined) {
			const describe = (): string => `unsafe membership change from ${JSON.stringify(before)} to ${text}`;
			verify(isSafeStep(before, membership), PROPERTY, describe);
		}
	}

	#checkTable(member: ObservedMember, slots: readonly number[], ids: readonly string[], removed: readonly string[]): void {
		for (const [i, slot] of slots.entries()) {
			const id = ids[i] as string;
			const former = this.#ids.get(slot) ?? id;
			verify(former === id, PROPERTY, () => `slot ${slot} was assigned to ${former}, but member ${member.slot} has ${id} in it`);
			this.#ids.set(slot, id);
			verify(!removed.includes(id), PROPERTY, () => `member ${member.slot} lists ${id} both as a member and as removed`);
		}
		for (const id of removed) {
			this.#removedIds.add(id);
		}
		for (const { id } of this.#facts.table.members) {
			verify(!this.#removedIds.has(id), PROPERTY, () => `the removed ID ${id} is a member again`);
		}
		const holders = new Set(this.#ids.values());
		verify(holders.size === this.#ids.size, PROPERTY, () => `an ID has two slots: ${[...this.#ids].join(' ')}`);
	}

	#checkRole(member: ObservedMember, role: string, term: number): void {
		if (role !== 'leader') {
			this.#leaderTerms.delete(member.epoch);
			return;
		}
		this.#leaderTerms.set(member.epoch, term);
		const view = this.#views.get(member.epoch);
		const mayLead = view === undefined || view.voters.includes(member.slot) || view.votersOutgoing.includes(member.slot);
		verify(mayLead, PROPERTY, () => `member ${member.slot} leads term ${term} but is not a voter: ${JSON.stringify(view)}`);
	}

	/** A leader accepts a membership change only once all earlier ones are applied. */
	#checkAppend(member: ObservedMember, message: Extract<AnyMessage, { readonly kind: 'append' }>): void {
		const pending = this.#pending.get(member.epoch) ?? new Set<number>();
		this.#pending.set(member.epoch, pending);
		for (const index of [...pending]) {
			if (index >= (message.truncateFrom ?? Number.POSITIVE_INFINITY) || message.resetTo !== null) {
				pending.delete(index);
			}
		}
		message.kinds.forEach((kind, i) => {
			const index = message.first + i;
			if (kind !== ENTRY_KIND.membership) {
				return;
			}
			const open = [...pending].filter((each) => each > (this.#applied.get(member.epoch) ?? 0));
			const isOwn = message.terms[i] === this.#leaderTerms.get(member.epoch);
			verify(
				!isOwn || open.length === 0,
				PROPERTY,
				() => `leader ${member.slot} accepts a membership change as entry ${index} before entry ${open[0]} is applied`,
			);
			pending.add(index);
		});
	}
}

function isSafeStep(a: Membership, b: Membership): boolean {
	const wasJoint = a.votersOutgoing.length > 0;
	const isJoint = b.votersOutgoing.length > 0;
	if (!wasJoint && isJoint) {
		return isSame(a.voters, b.votersOutgoing);
	}
	if (wasJoint) {
		return isSame(a.voters, b.voters) && (!isJoint || isSame(a.votersOutgoing, b.votersOutgoing));
	}
	const added = b.voters.filter((slot) => !a.voters.includes(slot)).length;
	const dropped = a.voters.filter((slot) => !b.voters.includes(slot)).length;
	return added + dropped <= 1;
}

function isSame(a: readonly number[], b: readonly number[]): boolean {
	return a.length === b.length && a.every((slot) => b.includes(slot));
}
