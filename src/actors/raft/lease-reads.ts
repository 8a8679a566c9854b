/**
 * Chooses the index that a lease renewal or TTL query waits for on the leader. A read index covers the entries that followers may have committed on a
 * promise, and the leader commits those up to one RTT later. Only the entries that create or end the requested leases can change the result.
 */
import type { Index } from '../../base/brand.ts';
import { NumberMap } from '../../base/number-map.ts';
import { leasesChangedBy } from '../../protocol/lease-commands.ts';
import type { LeaseReadIndex } from '../../protocol/lease-messages.ts';
import type { ReadGranted, Refused } from '../../protocol/messages.ts';
import type { Entry } from '../../raft/state.ts';

/** Lasts while this member is the leader. Entries of earlier terms need no tracking, because the lessor starts only after they are applied. */
export class LeaseReads {
	/** The last entry that changes each lease, until that entry is sent to the store. */
	readonly #changes = new Map<bigint, Index>();
	/** For each pending read, the last entry that changed one of its leases when the read began. */
	readonly #awaited = new NumberMap<number>();

	appended(entries: readonly Entry[]): void {
		for (const { index, data } of entries) {
			for (const id of leasesChangedBy(data)) {
				// Keeps the map in log order.
				this.#changes.delete(id);
				this.#changes.set(id, index);
			}
		}
	}

	dispatched(upTo: number): void {
		for (const [id, index] of this.#changes) {
			if (index > upTo) {
				return;
			}
			this.#changes.delete(id);
		}
	}

	begin({ requestId, ids }: LeaseReadIndex): void {
		const awaited = ids.reduce((last, id) => Math.max(last, this.#changes.get(id) ?? 0), 0);
		this.#awaited.set(requestId, awaited);
	}

	/** Returns the response for the lessor. A read that began before this member was the leader keeps its read index. */
	end(response: ReadGranted | Refused, dispatched: number): ReadGranted | Refused {
		const awaited = this.#awaited.get(response.requestId);
		this.#awaited.delete(response.requestId);
		return response.kind === 'refused' || awaited === undefined ? response : { ...response, index: Math.max(awaited, dispatched) as Index };
	}
}
