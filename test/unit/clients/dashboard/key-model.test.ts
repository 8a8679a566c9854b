/** The key browser's model converges on the store, however its reads and its watch overtake each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import {
	finishListing,
	type Listing,
	type Model,
	newModel,
	type Range,
	startListing,
	withBatch,
} from '../../../../src/clients/dashboard/keys/model.ts';
import type { ListedRow } from '../../../../src/protocol/interfaces/key-browser.ts';
import type { TailRow } from '../../../../src/protocol/interfaces/key-tail.ts';
import { testSeeds } from '../../../support/seed.ts';

const QUERY = { keyspace: 'v3', prefix: '', find: '', from: '' } as const;
const NAMES = ['a', 'a-', 'b', '\xff', '/', '\0'];

/** A store with its whole history. Revision N has the first N - 1 changes. */
class Store {
	readonly changes: TailRow[] = [];

	get revision(): number {
		return this.changes.length + 1;
	}

	change(type: TailRow['type'], key: string): void {
		this.changes.push({ type, key, keyBytes: key.length, revision: this.revision + 1, value: '', valueBytes: 0 });
	}

	list({ lo, hi }: Range, { revision, rowsMax }: { readonly revision: number; readonly rowsMax: number }): Listing {
		const latest = new Map(this.changes.slice(0, revision - 1).map((change) => [change.key, change]));
		const live = [...latest.values()].filter(({ type }) => type === 'put').sort((a, b) => (a.key < b.key ? -1 : 1));
		const rows = new Map<string, ListedRow>();
		let next: string | null = null;
		for (const { key, revision: modRevision } of live.filter((each) => each.key >= lo && (hi === null || each.key < hi))) {
			const folder = key.slice(0, key.indexOf('/') + 1);
			if (rows.size === rowsMax && !rows.has(folder)) {
				next = key;
				break;
			}
			const total = { keys: live.filter((each) => each.key.startsWith(folder)).length, bytes: 0, isWhole: true };
			rows.set(
				folder || key,
				folder === ''
					? { kind: 'key', key, modRevision, valueBytes: 0, isExpiring: false }
					: { kind: 'folder', key: folder, isExpiring: false, total },
			);
		}
		return { revision, isProvisional: false, rows: [...rows.values()], next, mayWrite: true };
	}
}

function play(seed: number): void {
	const random = new SeededRandom(seed);
	const store = new Store();
	let model: Model = newModel(QUERY, '');
	const write = (): void => {
		const key = Array.from({ length: 1 + random.below(3) }, () => NAMES[random.below(NAMES.length)]).join('');
		store.change(random.below(3) === 0 ? 'delete' : 'put', key);
	};
	const watch = (): void => {
		if (model.revision > 0) {
			const hasGap = random.below(20) === 0;
			model = withBatch(model, { rows: hasGap ? [] : store.changes.slice(model.revision - 1), revision: store.revision, hasGap, problem: '' });
		}
	};
	/** Returns false if nothing was stale. */
	const read = (lag: number, meanwhile: () => void): boolean => {
		const { model: started, range } = startListing(model);
		model = started;
		if (range !== null) {
			const result = store.list(range, { revision: Math.max(1, store.revision - lag), rowsMax: 1 + random.below(5) });
			meanwhile();
			model = finishListing(model, { range, revision: started.revision }, result);
		}
		return range !== null;
	};
	const act = (): void => {
		for (let left = random.below(4); left > 0; left--) {
			(random.below(2) === 0 ? write : watch)();
		}
	};
	for (let step = 0; step < 60; step++) {
		act();
		read(random.below(3), act);
	}
	watch();
	for (let reads = 0; read(0, () => {}); reads++) {
		assert.ok(reads < 1_000, `SEED=${seed}: the reads do not end`);
	}
	assert.deepEqual(model.list.rows, store.list({ lo: '', hi: null }, { revision: store.revision, rowsMax: -1 }).rows, `SEED=${seed}`);
}

test('dashboard: key model: the rows equal the store once the watch has caught up and nothing is stale', () => {
	for (const seed of testSeeds(200)) {
		play(seed);
	}
});

test('dashboard: key model: the newest 50 changes are kept, each with a unique number', () => {
	const row = { type: 'put', key: 'a', keyBytes: 1, revision: 2, value: '', valueBytes: 0 } as const;
	const batch = { rows: Array.from({ length: 150 }, () => row), revision: 2, hasGap: false, problem: '' };
	const { changes } = withBatch(withBatch(newModel(QUERY, ''), batch), batch);
	assert.deepEqual([changes.length, changes[0]?.number, changes.at(-1)?.number], [50, 300, 251]);
});
