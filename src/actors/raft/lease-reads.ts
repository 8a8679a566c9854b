/**
 * Chooses the index that a lease renewal or TTL query waits for on the leader: the last entry that creates or ends one of its leases, committed or not.
 * No other entry can change the result, because the lessor marks a lease when it proposes its checkpoint. The read index would take longer. It covers
 * promised entries, which the leader commits up to one RTT later, and large entries, which can outlast a lease.
 */
import type { Index } from '../../base/brand.ts';
import { NumberMap } from '../../base/number-map.ts';
import { COMMAND_KIND, commandKindOf, decodeCommand } from '../../protocol/command.ts';
import { decodeLeaseExpire, ID_FIELD, readLeaseId } from '../../protocol/etcdpb/lease-ids.ts';
import type { LeaseReadIndex } from '../../protocol/lease-messages.ts';
import type { ReadGranted, Refused } from '../../protocol/messages.ts';
import type { Entry } from '../../raft/state.ts';

const NO_LEASES: readonly bigint[] = [];

/** Lasts while this member is the leader. Entries of earlier terms need no tracking, because the lessor starts only after they are applied. */
export class LeaseReads {
	/** The last entry that changes each lease, until that entry is applied. In log order. */
	readonly #changes = new Map<bigint, Index>();
	/** For each pending read, the last entry that changed one of its leases when the read began, or 0. */
	readonly #awaited = new NumberMap<Index>();

	appended(entries: readonly Entry[]): void {
		for (const { index, data } of entries) {
			for (const id of leasesChangedBy(data)) {
				this.#changes.delete(id);
				this.#changes.set(id, index);
			}
		}
	}

	applied(upTo: Index): void {
		for (const [id, index] of this.#changes) {
			if (index > upTo) {
				return;
			}
			this.#changes.delete(id);
		}
	}

	begin({ requestId, ids }: LeaseReadIndex): void {
		this.#awaited.set(requestId, ids.reduce((last, id) => Math.max(last, this.#changes.get(id) ?? 0), 0) as Index);
	}

	/** Returns the response for the lessor. A read that began before this member was the leader keeps its read index. */
	end(response: ReadGranted | Refused): ReadGranted | Refused {
		const index = this.#awaited.get(response.requestId);
		this.#awaited.delete(response.requestId);
		return response.kind === 'refused' || index === undefined ? response : { ...response, index };
	}
}

function leasesChangedBy(data: Uint8Array): readonly bigint[] {
	const kind = commandKindOf(data);
	const isChange = kind === COMMAND_KIND.lease_grant || kind === COMMAND_KIND.lease_revoke || kind === COMMAND_KIND.lease_expire;
	const command = isChange ? decodeCommand(data) : null;
	if (command === null) {
		return NO_LEASES;
	}
	if (kind === COMMAND_KIND.lease_expire) {
		return decodeLeaseExpire(command.body) ?? NO_LEASES;
	}
	return [readLeaseId(command.body, kind === COMMAND_KIND.lease_grant ? ID_FIELD.grant : ID_FIELD.revoke)];
}
