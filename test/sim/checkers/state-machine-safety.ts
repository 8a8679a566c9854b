/**
 * Checks that no two members apply different commands at the same index ("State Machine Safety", figure 3 of the Raft paper). It also checks that
 * each process applies entries once and in order, and that a proposal is applied at only one index.
 */

import type { Address } from '../../../src/config/settings/roles.ts';
import { decodeCommand } from '../../../src/protocol/command.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';

export interface Committed {
	readonly index: number;
	readonly term: number;
	readonly kind: number;
	readonly payload: Uint8Array;
}

export class StateMachineSafety extends NoopObserver {
	/** `entries[i]` has the log index i + 1. */
	readonly entries: Committed[] = [];
	/** The next index that each process must apply. */
	readonly #next = new Map<number, number>();
	readonly #origins = new Map<string, number>();

	override onMessage(member: ObservedMember, from: Address, to: string, message: AnyMessage): void {
		if (message.kind === 'restored') {
			this.#next.set(member.epoch, message.index + 1);
		}
		if (message.kind !== 'apply' || from.role !== 'raft' || to !== 'store/0') {
			return;
		}
		const next = this.#next.get(member.epoch) ?? message.first;
		verify(message.first === next, 'state machine safety', () => `member ${member.slot} applies entry ${message.first}, expected entry ${next}`);
		this.#next.set(member.epoch, message.first + message.terms.length);
		message.terms.forEach((term, i) => {
			this.#checkApplied(member, { index: message.first + i, term, kind: message.kinds[i] as number, payload: message.payloads[i] as Uint8Array });
		});
	}

	#checkApplied(member: ObservedMember, entry: Committed): void {
		const former = this.entries[entry.index - 1];
		if (former === undefined) {
			verify(
				entry.index === this.entries.length + 1,
				'state machine safety',
				() => `member ${member.slot} applies entry ${entry.index}, but no member has applied entry ${this.entries.length + 1}`,
			);
			this.entries.push({ ...entry, payload: entry.payload.slice() });
			this.#checkProposedOnce(entry);
			return;
		}
		const isSame = former.term === entry.term && former.kind === entry.kind && Buffer.compare(former.payload, entry.payload) === 0;
		verify(
			isSame,
			'state machine safety',
			() => `entry ${entry.index} was applied with term ${former.term}, but member ${member.slot} applies a different entry with term ${entry.term}`,
		);
	}

	#checkProposedOnce({ index, payload }: Committed): void {
		const origin = decodeCommand(payload)?.origin;
		if (origin !== undefined && origin.slot !== 0) {
			const key = `${origin.slot}/${origin.boot}/${origin.requestId}`;
			const former = this.#origins.get(key);
			verify(former === undefined, 'proposals once', () => `proposal ${key} is committed both as entry ${former} and as entry ${index}`);
			this.#origins.set(key, index);
		}
	}
}
