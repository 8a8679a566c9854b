import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaderLogger } from '../../../../src/actors/api/elections.ts';
import type { Slot, Term } from '../../../../src/base/brand.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { putMember } from '../../../../src/state/members/storage.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

const view = (leader: number, term: number) => ({ role: 'follower' as const, leader: leader as Slot, term: term as Term });

test('api: leader: the leader of each term is logged once, by ID and name, as soon as the store has the member', () => {
	const logged: unknown[] = [];
	const leaderLogger = new LeaderLogger({ log: (_level, _message, fields) => logged.push(fields), isEnabled: () => true });
	const engine = new MemoryEngine(STORE_TREE_NAMES);
	leaderLogger.check(view(2, 5), engine);
	assert.deepEqual(logged, []);
	engine.write((table) => putMember(table, { id: 'ab', slot: 2 as Slot, name: 'two', peerUrls: [], clientUrls: [], learner: false }));
	for (const seen of [view(2, 5), view(2, 5), view(0, 6), view(2, 7)]) {
		leaderLogger.check(seen, engine);
	}
	assert.deepEqual(logged, [
		{ term: 5, 'leader-id': 'ab', 'leader-name': 'two' },
		{ term: 7, 'leader-id': 'ab', 'leader-name': 'two' },
	]);
});
