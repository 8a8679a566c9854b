import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RevisionPins } from '../../../../src/actors/api/revision-pins.ts';
import type { Slot } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { encodeCompact } from '../../../../src/protocol/etcdpb/kv-codec.ts';
import { NO_PIN, RESPONSE_FOLLOWS } from '../../../../src/protocol/messages.ts';
import { readStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { command, putCommand, requestId, StoreHarness } from '../store/store-harness.ts';
import { ApiHarness, bytes, REQUEST_TICKS, storeAt, text } from './api-harness.ts';

/** A store with 20 versions of a key, compacted at revision 18. The sweep has not started. */
function compacted(): StoreHarness {
	const harness = StoreHarness.bootstrapped(2);
	harness.apply(Array.from({ length: 20 }, () => putCommand('a')));
	harness.actor.endIteration();
	harness.posted.length = 0;
	harness.apply([command({ kind: COMMAND_KIND.compact, body: encodeCompact(18) })]);
	harness.actor.endIteration();
	return harness;
}

function sweepAll(harness: StoreHarness): number {
	harness.actor.endIteration();
	for (let iterations = 0; iterations < 100; iterations++) {
		if (!harness.runStep()) {
			const { sweptRevision, compactRevision, sweepMain } = harness.engine.read(readStoreState);
			return sweptRevision === compactRevision ? sweptRevision : sweepMain;
		}
	}
	throw new Error('the sweep does not terminate');
}

test('store: pinned revisions: the sweep stops at the oldest pinned revision, and resumes when it is released', () => {
	const harness = compacted();
	harness.actor.receive({ kind: 'revision_pinned', workerId: 0, oldest: 9 });
	harness.actor.receive({ kind: 'revision_pinned', workerId: 1, oldest: 5 });
	assert.equal(sweepAll(harness), 5);
	harness.actor.receive({ kind: 'revision_pinned', workerId: 1, oldest: NO_PIN });
	assert.equal(sweepAll(harness), 9);
	harness.actor.receive({ kind: 'revision_pinned', workerId: 0, oldest: NO_PIN });
	assert.equal(sweepAll(harness), 18);
});

test('store: pinned revisions: a pin expires after a minute without an update', () => {
	const harness = compacted();
	harness.actor.receive({ kind: 'revision_pinned', workerId: 0, oldest: 9 });
	assert.equal(sweepAll(harness), 9);
	for (let tick = 0; tick < 601; tick++) {
		harness.actor.tick();
	}
	assert.equal(sweepAll(harness), 18);
});

test('store: pinned revisions: a pin above the compact revision does not block the sweep', () => {
	const harness = compacted();
	harness.actor.receive({ kind: 'revision_pinned', workerId: 0, oldest: 19 });
	assert.equal(sweepAll(harness), 18);
});

test('store: pinned revisions: a physical compaction gets its response once the pins are released', () => {
	const harness = compacted();
	harness.actor.receive({ kind: 'revision_pinned', workerId: 0, oldest: 19 });
	harness.apply([
		command({
			kind: COMMAND_KIND.compact,
			body: new Uint8Array([0x08, 20, 0x10, 1]),
			origin: { slot: 2 as never, boot: 0xb007, requestId: requestId(0, 9) },
		}),
	]);
	harness.actor.endIteration();
	sweepAll(harness);
	const responseCodes = (): number[] =>
		harness.settledOf(0).flatMap(({ requestIds, codes }) => codes.filter((_, i) => requestIds[i] === requestId(0, 9)));
	assert.deepEqual(responseCodes(), [RESPONSE_FOLLOWS]);
	harness.actor.receive({ kind: 'revision_pinned', workerId: 0, oldest: NO_PIN });
	sweepAll(harness);
	assert.deepEqual(responseCodes(), [RESPONSE_FOLLOWS, 0]);
});

test('api: pinned revisions: the oldest pinned revision is reported whenever it changes', () => {
	const reported: number[] = [];
	const pins = new RevisionPins((oldest) => reported.push(oldest), 100);
	const first = pins.pin(7);
	const same = pins.pin(7);
	const newer = pins.pin(9);
	const older = pins.pin(5);
	older();
	first();
	first();
	same();
	newer();
	assert.deepEqual(reported, [7, 5, 7, 9, NO_PIN]);
});

test('api: pinned revisions: an old pin expires, and a younger pin of the same worker is still repeated', () => {
	const reported: number[] = [];
	const pins = new RevisionPins((oldest) => reported.push(oldest), 10_000);
	for (const revision of [5, 7]) {
		pins.pin(revision);
		Array.from({ length: 7 }, () => pins.tick());
	}
	assert.deepEqual(reported.slice(-4), [5, 7, 7, 7]);
});

test('store: pinned revisions: the history of an outline is kept until its worker has received the outline', () => {
	const harness = StoreHarness.bootstrapped();
	const key = Buffer.from('a');
	const origin = { slot: 2 as Slot, boot: 0xb007, requestId: requestId(0, 9) };
	harness.apply([
		command({ kind: COMMAND_KIND.put, body: pb.PutRequest.encode({ key, value: Buffer.alloc(100_000) }).finish() }),
		command({ kind: COMMAND_KIND.delete_range, body: pb.DeleteRangeRequest.encode({ key, prev_kv: true }).finish(), origin }),
		command({ kind: COMMAND_KIND.compact, body: encodeCompact(3) }),
	]);
	assert.ok(sweepAll(harness) < 3);
	harness.actor.receive({ kind: 'outline_received', requestId: origin.requestId });
	assert.equal(sweepAll(harness), 3);
});

test('api: proposals: an executed proposal waits for its deferred response without a deadline', () => {
	const harness = new ApiHarness();
	const seen: (readonly [number, string])[] = [];
	harness.leader(1 as Slot);
	harness.actor.worker.propose(COMMAND_KIND.compact, bytes('a'), (code, response) => seen.push([code, text(response)]));
	const { requestId } = harness.takeProposal();
	harness.settled(1, [[requestId, RESPONSE_FOLLOWS, '']]);
	harness.ticks(10 * REQUEST_TICKS);
	harness.settled(2);
	assert.deepEqual(seen, []);
	harness.settled(2, [[requestId, 0, 'swept']]);
	harness.settled(2, [[requestId, 0, 'swept']]);
	assert.deepEqual(seen, [[0, 'swept']]);
});

test('api: proposals: a deferred response becomes a timeout when the store is replaced', () => {
	const harness = new ApiHarness();
	const seen: (readonly [number, string])[] = [];
	harness.leader(1 as Slot);
	harness.actor.worker.propose(COMMAND_KIND.compact, bytes('a'), (code, response) => seen.push([code, text(response)]));
	harness.settled(1, [[harness.takeProposal().requestId, RESPONSE_FOLLOWS, '']]);
	harness.engines.set(2, storeAt(2));
	harness.settled(2, [], 2);
	assert.deepEqual(seen, [[CODES.timeout.code, '']]);
});

test('revision pins: progress extends a pin, but not beyond a quarter of an hour and one more lifetime', () => {
	let oldest = NO_PIN;
	let seconds = 0;
	const report = (revision: number): void => {
		oldest = revision;
	};
	const pins = new RevisionPins(report, 1_000);
	pins.pin(7, () => seconds);
	for (; oldest === 7 && seconds < 3_600; seconds++) {
		pins.tick();
	}
	assert.equal(Math.round(seconds / 60), 17);
});

test('revision pins: the age of a pin counts from the compaction of its revision', () => {
	const compactedAt = 3_600;
	const reported: number[] = [];
	let seconds = 0;
	const pins = new RevisionPins((oldest) => reported.push(oldest), 1_000);
	pins.pin(
		7,
		() => seconds,
		() => seconds >= compactedAt,
	);
	for (; reported.at(-1) === 7 && seconds < 2 * compactedAt; seconds++) {
		pins.tick();
	}
	assert.equal(Math.round((seconds - compactedAt) / 60), 17);
});
