import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GRPC } from '../../../../src/base/error-codes.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { FrontEndHarness } from './front-end-harness.ts';

const { VALIDATE, ENABLE, CANCEL } = pb.DowngradeRequest.DowngradeAction;
const OK = [GRPC.ok, ''];

async function open(t: TestContext) {
	const harness = await FrontEndHarness.open();
	t.after(() => harness.close());
	const downgrade = async (action: number, version = '') => {
		const { status, message } = await harness.call('/etcdserverpb.Maintenance/Downgrade', pb.DowngradeRequest.encode({ action, version }).finish());
		return [status, message];
	};
	return { downgrade, worker: harness.worker };
}

test('maintenance: downgrade: only earlier releases are valid targets', async (t) => {
	const { downgrade, worker } = await open(t);
	for (const [action, version] of [
		[VALIDATE, '3.6'],
		[ENABLE, '3.6.0'],
		[ENABLE, '0.4'],
		[VALIDATE, '0.0'],
	] as const) {
		assert.deepEqual(await downgrade(action, version), [GRPC.invalidArgument, 'etcdserver: invalid downgrade target version']);
	}
	assert.deepEqual(await downgrade(VALIDATE, 'three'), [GRPC.invalidArgument, 'etcdserver: wrong downgrade target version format']);
	assert.equal((await downgrade(7, '0.1'))[0], GRPC.invalidArgument);
	assert.deepEqual([await downgrade(VALIDATE, '0.1'), await downgrade(VALIDATE, '0.2.0')], [OK, OK]);
	assert.deepEqual(worker.proposed, []);
});

test('maintenance: downgrade: no second downgrade can be enabled until the first is canceled', async (t) => {
	const { downgrade } = await open(t);
	const inProgress = [GRPC.failedPrecondition, 'etcdserver: cluster has a downgrade job in progress'];
	assert.deepEqual(await downgrade(ENABLE, '0.1'), OK);
	assert.deepEqual([await downgrade(ENABLE, '0.1'), await downgrade(VALIDATE, '0.1')], [inProgress, inProgress]);
	assert.deepEqual([await downgrade(CANCEL), await downgrade(ENABLE, '0.1')], [OK, OK]);
});

test('maintenance: downgrade: canceling succeeds when no downgrade is enabled', async (t) => {
	assert.deepEqual(await (await open(t)).downgrade(CANCEL), OK);
});
