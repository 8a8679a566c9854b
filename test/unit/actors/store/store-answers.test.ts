/** Answers that leave before the commit: which may, and what is left for `settled`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPlain, type Slot, toPlainRequestId } from '../../../../src/base/brand.ts';
import { appliedPoint } from '../../../../src/mvcc/store-state.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { ApiHarness, bytes, text } from '../lane/lane-harness.ts';
import { putCommand, requestId, StoreHarness } from './store-harness.ts';

test('store: answers: plain ones of a small batch leave inside the transaction, behind all of its entries, and are not said again', () => {
	const harness = StoreHarness.founded(1);
	harness.apply([putCommand('a', toPlainRequestId(0, 1)), putCommand('b', requestId(0, 2)), putCommand('c', toPlainRequestId(0, 3))]);
	harness.actor.flush();
	assert.deepEqual(
		harness.posted.map(({ message }) => message.kind),
		['answered', 'changed', 'settled', 'applied'],
	);
	const [answered] = harness.all('answered');
	assert.deepEqual([answered?.upTo, answered?.requestIds], [harness.lastApplied()?.upTo, [toPlainRequestId(0, 1), toPlainRequestId(0, 3)]]);
	assert.deepEqual(harness.settledOf(0)[0]?.requestIds, [requestId(0, 2)]);
});

test('store: answers: that of a large entry does not wait for the entries behind it', () => {
	const harness = StoreHarness.founded(1);
	const [large, small] = [toPlainRequestId(0, 1), toPlainRequestId(0, 2)];
	harness.apply([putCommand('k'.repeat(10_000), large), putCommand('a', small)]);
	harness.actor.flush();
	assert.deepEqual(
		harness.all('answered').map(({ upTo, requestIds }) => [upTo, requestIds]),
		[
			[2, [large]],
			[3, [small]],
		],
	);
});

test('store: answers: those of a large batch wait for its commit', () => {
	const harness = StoreHarness.founded(1);
	const ids = Array.from({ length: 9 }, (_, i) => toPlainRequestId(0, i + 1));
	harness.apply(ids.map((id) => putCommand('a', id)));
	harness.actor.flush();
	assert.deepEqual(harness.all('answered'), []);
	assert.deepEqual(harness.settledOf(0)[0]?.requestIds, ids);
});

/** A store whose readers share its thread. Gives how far they could read at each interruption. */
function deferring(harness: StoreHarness, isCommitDue: boolean): number[] {
	const readable: number[] = [];
	let writing = null;
	const { engine } = harness;
	harness.environment.engine = {
		read: (work) => engine.read(work),
		write: (work) =>
			engine.write((view) => {
				writing = view;
				return work(view);
			}),
		deferral: {
			isCommitDue,
			interrupt: (work) => {
				readable.push(appliedPoint(writing).index);
				work();
			},
		},
	} as never;
	return readable;
}

test('store: answers: where commits are deferred, each large entry of any batch is answered as soon as it can be read', () => {
	const harness = StoreHarness.founded(1);
	const readable = deferring(harness, false);
	harness.apply(Array.from({ length: 9 }, (_, i) => putCommand('k'.repeat(10_000), toPlainRequestId(0, i + 1))));
	harness.actor.flush();
	const each = [2, 3, 4, 5, 6, 7, 8, 9, 10];
	assert.deepEqual([harness.all('answered').map(({ upTo }) => upTo), readable], [each, each]);
});

test('store: answers: where commits are deferred, small ones leave early only if a commit or a checkpoint follows', () => {
	const answered = ([isCommitDue, isCheckpointDue]: boolean[]): number => {
		const harness = StoreHarness.founded(1);
		deferring(harness, isCommitDue === true);
		harness.environment.due = isCheckpointDue === true;
		harness.apply([putCommand('a', toPlainRequestId(0, 1))]);
		harness.actor.flush();
		return harness.all('answered').length;
	};
	const cases = [
		[false, false],
		[true, false],
		[false, true],
	];
	assert.deepEqual(cases.map(answered), [0, 1, 1]);
});

test('api: answers: a plain one is sent on when it is about to be visible, and what is read next waits until it is', () => {
	const harness = new ApiHarness({ lane: 3 });
	const seen: string[] = [];
	harness.leader(1 as Slot);
	harness.actor.proposePlain(COMMAND_KIND.put, bytes('body'), (_code, response) => seen.push(text(response)));
	const { requestId } = harness.takeProposal();
	assert.ok(isPlain(requestId));
	harness.answered(1, [[requestId, 'answer']]);
	assert.deepEqual(seen, ['answer']);
	harness.settled(1);
	assert.ok(harness.actor.reader);
	assert.equal(seen.length, 1);
});
