/** Checks that no member ends a stream of a healthy client as stalled, even if the member itself was paused or slow. */
import type { LogFields } from '../../../src/protocol/interfaces/logger.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { HEALTHY_ADDRESSES } from '../transfers/workload.ts';
import { verify } from '../verdict.ts';

export class HealthyNotEvicted extends NoopObserver {
	/** The client cannot check this, because it sees the same reset for a response that an auth change or a compaction interrupts. */
	override onLogLine({ slot }: ObservedMember, fields: LogFields): void {
		verify(
			!('stalled-seconds' in fields && HEALTHY_ADDRESSES.includes(String(fields['remote']))),
			'healthy clients are not evicted',
			() => `member ${slot} evicted ${JSON.stringify(fields)}`,
		);
	}
}
