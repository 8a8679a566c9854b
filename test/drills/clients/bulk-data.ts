/** The data that a drill starts with. Unlike the ledger's keys, these are overwritten and deleted, so an old version can wrongly return. */
import type { KvClient } from '../../support/clients/kv-client.ts';

export const BULK_PREFIX = '/app/bulk/';
/** The only keys that a drill deletes. */
export const DELETED_PREFIX = `${BULK_PREFIX}1`;
const END = '/app/bulk0';
const PAGE_KEYS = 2_000;

export class BulkData {
	readonly values = new Map<string, string>();
	/** The deletion was applied at or before this revision. */
	deletedBy: number | null = null;
	#isDeletionKnown = true;

	forgetAfter(revision: number): void {
		this.#isDeletionKnown &&= this.deletedBy === null || this.deletedBy <= revision;
	}

	/** Returns the keys that are missing, have another value, or should be gone. */
	async wrongAt(client: KvClient): Promise<readonly string[]> {
		const held = new Map<string, string>();
		for (let from = BULK_PREFIX; from !== END;) {
			const { kvs } = await client.range(from, { rangeEnd: END, limit: PAGE_KEYS });
			for (const { key, value } of kvs) {
				held.set(key, value);
			}
			from = kvs.length < PAGE_KEYS ? END : `${kvs.at(-1).key}\0`;
		}
		const isDeleted = this.#isDeletionKnown ? this.deletedBy !== null : !held.keys().some((key) => key.startsWith(DELETED_PREFIX));
		const expectedOf = (key: string) => (isDeleted && key.startsWith(DELETED_PREFIX) ? undefined : this.values.get(key));
		return [...new Set([...this.values.keys(), ...held.keys()])].filter((key) => held.get(key) !== expectedOf(key));
	}
}
