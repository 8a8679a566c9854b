/**
 * Checks the two rules for a store that applies entries ahead of the member's own WAL. A checkpoint never contains an entry that a crash could remove
 * from the WAL. And the WAL holds no stale entry at an applied index, because the backup archiver would take it for a committed one.
 */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import { durableTermAt, isDurable } from './promised-log.ts';

const PROPERTY = 'checkpoint behind WAL';

export class CheckpointBehindWal extends NoopObserver {
	/** Counts the entries that were applied before the member's own fsync. */
	appliedAhead = 0;

	override onMessage({ slot, log, store }: ObservedMember, _from: Address, _to: string, message: AnyMessage): void {
		if (message.kind === 'apply') {
			message.terms.forEach((term, i) => {
				const index = message.first + i;
				const held = durableTermAt(log.promised, index);
				verify(held === null || held === term, PROPERTY, () => `member ${slot} applies entry ${index} of term ${term}, but its WAL has term ${held}`);
				this.appliedAhead += isDurable(log.promised, index, term) ? 0 : 1;
			});
		} else if (message.kind === 'checkpointed' && store.durable !== null) {
			const { index, term } = store.durable.point;
			// An installed snapshot is ahead of the WAL too, but the WAL has recorded the install.
			const isCovered = isDurable(log.promised, index, term) || log.promised.mark?.index === index;
			verify(isCovered, PROPERTY, () => `member ${slot} has a checkpoint at entry ${index} of term ${term}, which is not in its WAL`);
		}
	}
}
