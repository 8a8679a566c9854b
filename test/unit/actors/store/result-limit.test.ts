import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchResponses } from '../../../../src/actors/store/batch-responses.ts';
import { StoreEntries } from '../../../../src/actors/store/entries.ts';
import { StoreMeter } from '../../../../src/actors/store/metrics.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { RESPONSE_OUTLINED } from '../../../../src/protocol/outline-messages.ts';
import { ENTRY_KIND } from '../../../../src/raft/state.ts';
import { readStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { STOPPED_CLOCK } from '../../../support/fakes/idle-ports.ts';
import { BOOT, command, SELF, StoreHarness } from './store-harness.ts';

const KEYS = ['a', 'b', 'c'].map((key) => Buffer.from(key));

/** Puts three values of 3 MB and deletes them with prev_kv, in one batch. Returns the codes of the responses, and the revision. */
function deleteLargeValues(boot: number) {
	const { engine } = StoreHarness.bootstrapped();
	const entries = new StoreEntries({ id: SELF, boot }, { log: () => {}, isEnabled: () => false }, new StoreMeter(STOPPED_CLOCK));
	engine.read((view) => entries.reopen(view));
	const payloads = [
		...KEYS.map((key) => command({ kind: COMMAND_KIND.put, body: pb.PutRequest.encode({ key, value: Buffer.alloc(3_000_000) }).finish() })),
		...KEYS.map((key) => command({ kind: COMMAND_KIND.delete_range, body: pb.DeleteRangeRequest.encode({ key, prev_kv: true }).finish() })),
	];
	const batch = { first: 2, terms: payloads.map(() => 1), kinds: payloads.map(() => ENTRY_KIND.command), payloads };
	const responses = new BatchResponses(1);
	engine.write((view) => entries.execute(view, [batch], responses));
	return { codes: responses.toSettled(0, {}).codes, revision: engine.read(readStoreState).revision };
}

test('store: results: a write with a large result takes effect, and its response is an outline', () => {
	assert.deepEqual(deleteLargeValues(BOOT), { codes: [0, 0, 0, ...KEYS.map(() => RESPONSE_OUTLINED)], revision: 7 });
});

test('store: results: a member that sends no response makes the same changes', () => {
	assert.deepEqual(deleteLargeValues(BOOT + 1), { codes: [], revision: 7 });
});
