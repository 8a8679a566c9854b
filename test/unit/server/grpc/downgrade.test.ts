import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GRPC } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { downgradeInfo } from '../../../../src/server/grpc/downgrade-call.ts';
import { encodePublish } from '../../../../src/state/members/commands.ts';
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

test('maintenance: downgrade: no version is a valid target', async (t) => {
	const { downgrade, worker } = await open(t);
	for (const [action, version] of [
		[VALIDATE, '3.6'],
		[ENABLE, '3.6.0'],
		[ENABLE, '0.4'],
		[VALIDATE, '0.0'],
		[VALIDATE, '0.1'],
		[ENABLE, '0.2.0'],
	] as const) {
		assert.deepEqual(await downgrade(action, version), [GRPC.invalidArgument, 'etcdserver: invalid downgrade target version']);
	}
	assert.deepEqual(await downgrade(VALIDATE, 'three'), [GRPC.invalidArgument, 'etcdserver: wrong downgrade target version format']);
	assert.equal((await downgrade(7, '0.1'))[0], GRPC.invalidArgument);
	assert.deepEqual(worker.proposed, []);
});

test('maintenance: downgrade: canceling clears a stored target', async (t) => {
	const { downgrade, worker } = await open(t);
	const body = encodePublish({ id: '', name: '', clientUrls: [], downgradeTo: 2 });
	await new Promise((resolve) => worker.propose(COMMAND_KIND.publish, body, resolve));
	assert.deepEqual(worker.reader.read(downgradeInfo), { enabled: true, targetVersion: 'protocol 2' });
	assert.deepEqual([await downgrade(CANCEL), worker.reader.read(downgradeInfo)], [OK, {}]);
});

test('maintenance: downgrade: canceling succeeds when no downgrade is enabled', async (t) => {
	assert.deepEqual(await (await open(t)).downgrade(CANCEL), OK);
});
