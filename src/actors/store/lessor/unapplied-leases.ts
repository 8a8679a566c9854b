/**
 * The leases that are created or ended by entries that the store has received, but not yet applied. A renewal of any other lease need not wait for
 * those entries. Checkpoint commands are left out, because the lessor marks their leases when it proposes them.
 */
import { leasesChangedBy } from '../../../protocol/lease-commands.ts';
import type { EntryColumns } from '../../../protocol/messages.ts';

export class UnappliedLeases {
	readonly #ids = new Set<bigint>();
	#upTo = 0;

	static of(batches: readonly EntryColumns[]): UnappliedLeases {
		const unapplied = new UnappliedLeases();
		for (const entries of batches) {
			unapplied.add(entries);
		}
		return unapplied;
	}

	/** Must be called for all unapplied entries, in log order. */
	add({ first, payloads }: EntryColumns): void {
		for (const id of payloads.flatMap(leasesChangedBy)) {
			this.#ids.add(id);
		}
		this.#upTo = first + payloads.length - 1;
	}

	/** False only if the entries up to `index` are known to leave all of these leases as they are. */
	mayChange(ids: readonly bigint[], index: number): boolean {
		return index > this.#upTo || ids.some((id) => this.#ids.has(id));
	}
}
