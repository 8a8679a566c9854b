/** Checks that the log is compacted only up to a durable checkpoint of the store. Otherwise the store could not be recovered after a crash. */

import type { Address } from '../../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';

export class CompactionBehindCheckpoint extends NoopObserver {
	override onMessage(member: ObservedMember, _from: Address, _to: string, message: AnyMessage): void {
		const durable = member.store.durable?.point.index ?? 0;
		if (message.kind === 'compact') {
			verify(
				message.upTo <= durable,
				'compaction behind checkpoint',
				() => `member ${member.slot} compacts its log up to ${message.upTo}, but its durable checkpoint is at ${durable}`,
			);
		}
		if (message.kind === 'checkpointed' || message.kind === 'restored') {
			verify(
				message.index <= durable,
				'compaction behind checkpoint',
				() => `member ${member.slot} reports a checkpoint at ${message.index}, but its durable checkpoint is at ${durable}`,
			);
		}
	}
}
