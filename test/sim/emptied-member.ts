/**
 * A member that has lost its disks, and starts again under its old ID because no peer that remembers it has responded. The checkers follow the
 * original disks, so they see only what this process does to the other members. It is restarted whenever it exits, as a container would be.
 */
import { FatalError, type FatalReason } from '../../src/base/exit-codes.ts';
import { Member, type MemberWorld } from './member.ts';
import { Violation } from './verdict.ts';

const REFUSALS: readonly FatalReason[] = ['member_known', 'log_lost', 'member_removed'];
const DISK_FAULTS: readonly FatalReason[] = ['disk_failed', 'disk_full'];

export class EmptiedMember extends Member {
	override readonly isClone = true;
	readonly #world: MemberWorld;

	constructor(original: Member, world: MemberWorld) {
		super(original, world);
		this.#world = world;
		this.isAbstaining = true;
	}

	/** A planted bug that ignores the marker clears it while the process opens. The checkers must catch that one by the writes that it loses. */
	override saveAbstention(isAbstaining: boolean): void {
		if (!isAbstaining && this.isUp) {
			throw new Violation('a wiped member is refused', `member ${this.slot} takes part in elections again under its old ID ${this.id}`);
		}
	}

	override failed(error: unknown, where: string): void {
		if (error instanceof FatalError && REFUSALS.includes(error.reason)) {
			this.#world.memberCounts.emptiedExits++;
			this.crash(error.message);
		} else if (error instanceof FatalError && DISK_FAULTS.includes(error.reason)) {
			this.crash(error.message);
		} else {
			super.failed(error, where);
		}
	}
}
