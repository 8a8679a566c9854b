/** The acknowledged writes of a drill. Each has its own key, which is also its value. */
import type { KvClient } from '../../support/clients/kv-client.ts';

export const LEDGER_KEYS = { from: '/app/ledger/', to: '/app/ledger0' };

export class Ledger {
	/** The revision of each key. */
	readonly writes = new Map<string, number>();
	#attempts = 0;

	/** The highest acknowledged revision. */
	get revision(): number {
		return this.writes.values().reduce((a, b) => Math.max(a, b), 0);
	}

	/** Returns the revision. */
	async write(client: KvClient): Promise<number> {
		const key = `${LEDGER_KEYS.from}${++this.#attempts}`;
		const revision = await client.put(key, key, 3_000);
		this.writes.set(key, revision);
		return revision;
	}

	forgetAfter(revision: number): void {
		for (const [key, written] of this.writes) {
			if (written > revision) {
				this.writes.delete(key);
			}
		}
	}

	async missingAt(client: KvClient, expected: readonly string[] = [...this.writes.keys()]): Promise<readonly string[]> {
		const { kvs } = await client.range(LEDGER_KEYS.from, { rangeEnd: LEDGER_KEYS.to });
		const held = new Map(kvs.map(({ key, value }) => [key, value]));
		return expected.filter((key) => held.get(key) !== key);
	}
}
