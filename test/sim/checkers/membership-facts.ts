/**
 * Records the committed membership for other checkers: every membership that a store has applied, and the latest member table. It checks nothing
 * itself; membership-rules.ts checks that the stores agree. Quorums are computed here independently of the product's code.
 */
import type { Slot } from '../../../src/base/brand.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { Membership } from '../../../src/raft/state.ts';
import type { MemberRecord } from '../../../src/state/members/record.ts';
import { list, removedIds } from '../../../src/state/members/table.ts';
import { readStoreState } from '../../../src/state/mvcc/store-state.ts';
import type { MemoryEngine } from '../../support/storage/memory-engine.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';

export interface KnownTable {
	/** The applied index at which the table was read. */
	readonly index: number;
	readonly members: readonly MemberRecord[];
	readonly removed: ReadonlySet<string>;
}

export class MembershipFacts extends NoopObserver {
	/** Every distinct membership, ordered by the index of the entry that created it. */
	readonly history: Membership[] = [];
	table: KnownTable = { index: 0, members: [], removed: new Set() };
	/** The store of each process. */
	readonly #engines = new Map<number, MemoryEngine>();

	get latest(): Membership | null {
		return this.history.at(-1) ?? null;
	}

	/**
	 * Returns the memberships under which the entry at `index` may have been committed. A leader uses the membership that it has applied, and at most
	 * one change in its log is unapplied (thesis 4.1).
	 */
	inEffectAt(index: number): readonly Membership[] {
		const at = this.history.findLastIndex((membership) => membership.index <= index);
		return this.history.slice(Math.max(0, at - 1), at + 1);
	}

	override onCommit(member: ObservedMember, engine: MemoryEngine): void {
		this.#engines.set(member.epoch, engine);
	}

	override onMessage(member: ObservedMember, from: Address, to: string, message: AnyMessage): void {
		if (from.role !== 'store') {
			return;
		}
		const membership = membershipIn(message);
		if (membership !== null && membership.index > 0 && !this.history.some(({ index }) => index === membership.index)) {
			this.history.push(membership);
			this.history.sort((a, b) => a.index - b.index);
		}
		const engine = this.#engines.get(member.epoch);
		if (message.kind === 'members_changed' && engine !== undefined && to === 'peer/0') {
			const { appliedIndex: index } = engine.read(readStoreState);
			if (index > this.table.index) {
				this.table = engine.read((view) => ({ index, members: list(view), removed: new Set(removedIds(view)) }));
			}
		}
	}
}

/** Returns the membership in a message from the store to Raft, or null if there is none. */
export function membershipIn(message: AnyMessage): Membership | null {
	return message.kind === 'applied' || message.kind === 'restored' || message.kind === 'store_opened' ? message.membership : null;
}

/** True if a majority of each half of the configuration satisfies `holds`. */
export function isQuorum({ voters, votersOutgoing }: Pick<Membership, 'voters' | 'votersOutgoing'>, holds: (slot: Slot) => boolean): boolean {
	return [voters, votersOutgoing].every((half) => half.length === 0 || half.filter(holds).length > half.length / 2);
}
