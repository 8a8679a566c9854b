/** Batching of changes into transactions: revision boundaries and order are kept, and resuming from any position neither skips nor repeats. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Change, type Group, groupChanges, isReached, type Reached } from '../../../../../src/admin/ctl/mirror/groups.ts';
import { SeededRandom } from '../../../../../src/base/random.ts';
import { testSeeds } from '../../../../support/seed.ts';

const LIMITS = { changes: 5, bytes: 1_000 };
const START: Reached = { revision: 0, changes: null };

function changeOf(revision: number, number: number, bytes = 10): Change {
	const key = Buffer.from(`${revision}/${number}`);
	return { revision, number, key, operation: {}, bytes, isPositionKey: false };
}

function revisionOf(revision: number, count: number): readonly Change[] {
	return Array.from({ length: count }, (_, i) => changeOf(revision, i + 1));
}

function shapeOf(groups: readonly Group[]): readonly (readonly string[])[] {
	return groups.map(({ changes }) => changes.map(({ key }) => Buffer.from(key).toString()));
}

test('mirror: groups: whole revisions share a transaction while they fit', () => {
	const { groups } = groupChanges([...revisionOf(1, 2), ...revisionOf(2, 2), ...revisionOf(3, 2)], false, LIMITS);
	assert.deepEqual(shapeOf(groups), [
		['1/1', '1/2', '2/1', '2/2'],
		['3/1', '3/2'],
	]);
	assert.deepEqual(
		groups.map(({ reached }) => reached),
		[
			{ revision: 2, changes: null },
			{ revision: 3, changes: null },
		],
	);
});

test('mirror: groups: a revision too large for one transaction is split, and the position records where', () => {
	const { groups } = groupChanges([...revisionOf(1, 1), ...revisionOf(2, 7)], false, LIMITS);
	assert.deepEqual(
		groups.map(({ reached }) => reached),
		[
			{ revision: 1, changes: null },
			{ revision: 2, changes: 5 },
			{ revision: 2, changes: null },
		],
	);
});

test('mirror: groups: a key that changes twice is in two transactions', () => {
	const twice = [changeOf(1, 1), { ...changeOf(2, 1), key: Buffer.from('1/1') }];
	assert.equal(groupChanges(twice, false, LIMITS).groups.length, 2);
});

test('mirror: groups: an incomplete revision waits for its remaining changes', () => {
	const { groups, rest } = groupChanges([...revisionOf(1, 1), ...revisionOf(2, 2)], true, LIMITS);
	assert.deepEqual([shapeOf(groups), rest.length], [[['1/1']], 2]);
});

test('mirror: groups: random histories, randomly fragmented and interrupted, are written completely, once and in order', () => {
	for (const seed of testSeeds(300)) {
		const random = new SeededRandom(seed);
		const history = Array.from({ length: 12 }, (_, i) => revisionOf(i + 1, 1 + random.below(9))).flat();
		const written: Change[] = [];
		let reached = START;
		while (written.length < history.length) {
			// A new watch starts at the position, and is lost after a few fragments.
			const replayed = history.filter(({ revision }) => revision >= reached.revision);
			let rest: readonly Change[] = [];
			for (let at = 0; at < replayed.length && random.below(6) > 0;) {
				const end = Math.min(replayed.length, at + 1 + random.below(12));
				const isOpen = replayed[end]?.revision === replayed[end - 1]?.revision;
				const wanted = [...rest, ...replayed.slice(at, end)].filter((change) => !isReached(change, reached));
				const found = groupChanges(wanted, isOpen, LIMITS);
				for (const group of found.groups) {
					assert.ok(group.changes.length <= LIMITS.changes);
					written.push(...group.changes);
					reached = group.reached;
				}
				rest = found.rest;
				at = end;
			}
		}
		assert.deepEqual(written, history, `seed ${seed}`);
	}
});
