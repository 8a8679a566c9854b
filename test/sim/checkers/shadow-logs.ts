/**
 * Tracks each member's log as its Raft core last wrote it, whether durable or not. A shadow log is initialized from the disk at startup and updated
 * from Raft's appends. Other checkers use it; it checks nothing itself.
 */
import type { Slot } from '../../../src/base/brand.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { LogContents } from '../../../src/storage/wal/log-store.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { durableTerms } from './promised-log.ts';

export class ShadowLogs extends NoopObserver {
	readonly #terms = new Map<Slot, Map<number, number>>();

	/** Returns null if the entry does not exist or precedes the start of the shadow log. */
	termAt(slot: Slot, index: number): number | null {
		return this.#terms.get(slot)?.get(index) ?? null;
	}

	firstOf(slot: Slot): number {
		return this.#terms.get(slot)?.keys().next().value ?? 0;
	}

	override onLogOpened(member: ObservedMember, found: LogContents): void {
		this.#terms.set(member.slot, durableTerms(found));
	}

	override onMessage(member: ObservedMember, _from: Address, _to: string, message: AnyMessage): void {
		if (message.kind !== 'append') {
			return;
		}
		const terms = this.#terms.get(member.slot) ?? new Map<number, number>();
		if (message.resetTo !== null) {
			terms.clear();
			terms.set(message.resetTo[0], message.resetTo[1]);
		}
		if (message.truncateFrom !== null) {
			for (let index: number = message.truncateFrom; terms.delete(index); index++) {}
		}
		message.terms.forEach((term, i) => {
			terms.set(message.first + i, term);
		});
	}
}
