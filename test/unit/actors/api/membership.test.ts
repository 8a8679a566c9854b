import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../../src/base/assert.ts';
import type { Index, Slot } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { ENTRY_KIND } from '../../../../src/raft/state.ts';
import { ApiHarness, REQUEST_TICKS, SELF } from './api-harness.ts';

const OTHER = 1 as Slot;

test("api: status queries: the members' progress is returned, or null on timeout", () => {
	const harness = new ApiHarness();
	const seen: unknown[] = [];
	harness.actor.worker.queryProgress((progress) => seen.push(progress));
	harness.actor.worker.queryProgress((progress) => seen.push(progress));
	const query = must(harness.take('query')[0], 'a query');
	assert.deepEqual([query.by, query.topic], ['api', 'progress']);
	const result = [
		{ slot: SELF, match: 9 as Index, isActive: true },
		{ slot: OTHER, match: 4 as Index, isActive: false },
	];
	harness.actor.receive({ kind: 'query_result', requestId: query.requestId, result });
	harness.ticks(REQUEST_TICKS + 1);
	assert.deepEqual(seen, [result, null]);
});

test('api: member status: a worker tracks whether its member is a learner', () => {
	const harness = new ApiHarness();
	harness.actor.receive({ kind: 'member_status_changed', learner: true });
	assert.equal(harness.actor.worker.isLearner, true);
	harness.actor.receive({ kind: 'member_status_changed', learner: false });
	assert.equal(harness.actor.worker.isLearner, false);
});

test('api: membership: a change that meets an unapplied one is retried, as a membership entry', () => {
	const harness = new ApiHarness();
	const seen: number[] = [];
	harness.leader(SELF);
	harness.take('propose');
	harness.actor.worker.propose(COMMAND_KIND.remove_member, new Uint8Array(0), (code) => seen.push(code));
	const [first] = harness.take('propose');
	assert.equal(first?.entryKind, ENTRY_KIND.membership);
	harness.actor.receive({ kind: 'refused', requestId: must(first, 'a proposal').requestId, code: CODES.membership_pending.code });
	assert.deepEqual(seen, []);
	harness.ticks(1);
	const [second] = harness.take('propose');
	assert.equal(second?.entryKind, ENTRY_KIND.membership);
	assert.notEqual(second?.requestId, first?.requestId);
});
