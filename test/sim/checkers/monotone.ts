/**
 * Checks values that must never decrease: the term and commit index on a disk, across restarts, and the applied index, generation and revision within
 * one process.
 */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { readStoreState } from '../../../src/state/mvcc/store-state.ts';
import type { MemoryEngine } from '../../support/storage/memory-engine.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';

const PROPERTY = 'monotone';

export class Monotone extends NoopObserver {
	readonly #highest = new Map<string, number>();
	/** The revision at each applied index, which must be the same on every member and after every restart. */
	readonly #revisions = new Map<number, number>();

	override onMessage(member: ObservedMember, _from: Address, to: string, message: AnyMessage): void {
		if (member.log.isEmptied) {
			return;
		}
		const where = `process ${member.epoch} of member ${member.slot}`;
		switch (message.kind) {
			case 'log_opened':
				// This message is sent only once the recovered state is durable, so a later crash cannot take these values back.
				this.#checkMonotonic(`durable term of member ${member.slot}`, message.term);
				this.#checkMonotonic(`durable commit index of member ${member.slot}`, message.commit);
				this.#checkMonotonic(`checkpoint of member ${member.slot}`, member.store.durable?.point.index ?? 0);
				return;
			case 'append':
				this.#checkMonotonic(`term of ${where}`, message.term);
				this.#checkMonotonic(`commit index of ${where}`, message.commit);
				return;
			case 'settled':
				this.#checkMonotonic(`settled index sent by ${where} to ${to}`, message.upTo);
				this.#checkMonotonic(`generation sent by ${where} to ${to}`, message.generation);
				return;
			case 'role_changed':
				this.#checkMonotonic(`term sent by ${where} to ${to}`, message.term);
				return;
			case 'checkpointed':
				this.#checkMonotonic(`checkpointed index of ${where}`, message.index);
				return;
			default:
		}
	}

	override onCommit(member: ObservedMember, engine: MemoryEngine): void {
		const { appliedIndex, revision, compactRevision } = engine.read(readStoreState);
		const where = `process ${member.epoch} of member ${member.slot}`;
		this.#checkMonotonic(`applied index of ${where}`, appliedIndex);
		this.#checkMonotonic(`revision of ${where}`, revision);
		this.#checkMonotonic(`compact revision of ${where}`, compactRevision);
		const former = this.#revisions.get(appliedIndex) ?? revision;
		verify(
			former === revision,
			'equal states',
			() => `the revision at entry ${appliedIndex} was ${former}, but is ${revision} on member ${member.slot}`,
		);
		this.#revisions.set(appliedIndex, revision);
	}

	#checkMonotonic(what: string, value: number): void {
		const former = this.#highest.get(what) ?? value;
		verify(value >= former, PROPERTY, () => `${what} decreased from ${former} to ${value}`);
		this.#highest.set(what, value);
	}
}
