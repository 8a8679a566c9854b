/**
 * Checks "Log Matching" (figure 3 of the Raft paper): if two logs contain an entry with the same index and term, they are identical up to and
 * including that entry. By induction, it is enough to check that each (index, term) has only one payload and one preceding term.
 */
import { crc32 } from 'node:zlib';
import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import type { ShadowLogs } from './shadow-logs.ts';

export class LogMatching extends NoopObserver {
	readonly #shadows: ShadowLogs;
	readonly #contents = new Map<string, string>();

	/** The shadow logs must be notified before this checker. */
	constructor(shadows: ShadowLogs) {
		super();
		this.#shadows = shadows;
	}

	override onMessage(member: ObservedMember, _from: Address, _to: string, message: AnyMessage): void {
		if (message.kind !== 'append') {
			return;
		}
		message.terms.forEach((term, i) => {
			const index = message.first + i;
			const payload = message.payloads[i] as Uint8Array;
			const previous = index === 1 ? 0 : this.#shadows.termAt(member.slot, index - 1);
			const content = `after ${previous}, kind ${message.kinds[i]}, ${payload.length} bytes, crc ${crc32(payload)}`;
			const former = this.#contents.get(`${index}/${term}`) ?? content;
			verify(
				former === content,
				'log matching',
				() => `entry ${index} of term ${term} was "${former}", but is "${content}" on member ${member.slot}`,
			);
			this.#contents.set(`${index}/${term}`, content);
		});
	}
}
