import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { NO_MEMBER } from '../../../../src/base/brand.ts';
import { CODES, GRPC } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { encodeClear, encodeRaise } from '../../../../src/protocol/etcdpb/alarm-codec.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { ALARM } from '../../../../src/state/alarms/table.ts';
import { putMember, readMembers } from '../../../../src/state/members/storage.ts';
import { FrontEndHarness, QUOTA_BYTES, type RpcOutcome, refusal } from './front-end-harness.ts';

const OWN = { kind: ALARM.noSpace, memberId: 0x1fn };
const NO_SPACE = [GRPC.resourceExhausted, 'etcdserver: mvcc: database space exceeded'];
const KEY = Buffer.from('k');

let harness: FrontEndHarness;

beforeEach(async () => {
	harness = await FrontEndHarness.open();
});

afterEach(() => harness.close());

function maintenance(method: string, request: Uint8Array = Buffer.alloc(0)): Promise<RpcOutcome> {
	return harness.call(`/etcdserverpb.Maintenance/${method}`, request);
}

const put = (value = 'v'): Promise<RpcOutcome> => harness.kv('Put', pb.PutRequest, { key: KEY, value: Buffer.from(value) });
const remove = (): Promise<RpcOutcome> => harness.kv('DeleteRange', pb.DeleteRangeRequest, { key: KEY });

async function errors(): Promise<readonly string[]> {
	return pb.StatusResponse.decode((await maintenance('Status')).response).errors;
}

test('maintenance: alarm: a raised alarm is listed with its member', async () => {
	await maintenance('Alarm', encodeRaise(OWN));
	const { status, response } = await maintenance('Alarm');
	const { header, alarms } = pb.AlarmResponse.decode(response);
	assert.deepEqual(
		[status, header?.cluster_id?.toString(16), alarms.map((each) => [each.memberID?.toNumber(), each.alarm])],
		[0, 'abc', [[0x1f, 1]]],
	);
});

test('maintenance: alarm: a list is a linearizable read, and proposes nothing', async () => {
	const before = harness.worker.linearizableReads;
	await maintenance('Alarm');
	assert.deepEqual([harness.worker.linearizableReads - before, harness.worker.proposed], [1, []]);
});

test('maintenance: alarm: a list fails if its linearizable read fails', async () => {
	harness.worker.refusal = CODES.timeout.code;
	assert.deepEqual(refusal(await maintenance('Alarm')), [CODES.timeout.grpc, CODES.timeout.text]);
});

test('maintenance: alarm: a list for one kind omits the other kinds', async () => {
	await maintenance('Alarm', encodeRaise(OWN));
	await maintenance('Alarm', encodeRaise({ kind: ALARM.corrupt, memberId: 0n }));
	const { response } = await maintenance('Alarm', pb.AlarmRequest.encode({ alarm: ALARM.corrupt }).finish());
	const kinds = pb.AlarmResponse.decode(response).alarms.map(({ alarm }) => alarm);
	assert.deepEqual(kinds, [ALARM.corrupt]);
});

test('maintenance: alarm: a malformed request is rejected', async () => {
	assert.equal((await maintenance('Alarm', Uint8Array.of(0x10))).status, GRPC.internal);
});

test('maintenance: status: lists the alarms', async () => {
	await maintenance('Alarm', encodeRaise(OWN));
	await maintenance('Alarm', encodeRaise({ kind: ALARM.corrupt, memberId: 0n }));
	assert.deepEqual(await errors(), ['memberID:31 alarm:NOSPACE ', 'alarm:CORRUPT ']);
});

test('maintenance: status: reports a missing leader before the alarms', async () => {
	await maintenance('Alarm', encodeRaise(OWN));
	harness.worker.leaderView = { ...harness.worker.leaderView, role: 'follower', leader: NO_MEMBER };
	assert.deepEqual(await errors(), ['etcdserver: no leader', 'memberID:31 alarm:NOSPACE ']);
});

test('maintenance: status: reports the size, the size in use and the quota', async () => {
	const { dbSize, dbSizeInUse, dbSizeQuota } = pb.StatusResponse.decode((await maintenance('Status')).response);
	assert.deepEqual([dbSize.toNumber(), dbSizeInUse.toNumber(), dbSizeQuota.toNumber()], [4_096, 1_024, QUOTA_BYTES]);
});

test('maintenance: defragment: the response is empty, without a header, as in etcd', async () => {
	const { status, response } = await maintenance('Defragment');
	assert.deepEqual([status, response.length], [0, 0]);
});

test('maintenance: hash: depends on the contents of the store', async () => {
	const hash = async (): Promise<number> => pb.HashResponse.decode((await maintenance('Hash')).response).hash;
	const empty = await hash();
	await put();
	const full = await hash();
	await maintenance('Alarm', encodeRaise(OWN));
	assert.equal(new Set([empty, full, await hash()]).size, 3);
	await maintenance('Alarm', encodeClear(OWN));
	assert.equal(await hash(), full);
});

test("maintenance: quota: a put over the quota raises this member's alarm and is rejected", async () => {
	harness.sizes.usedBytes = QUOTA_BYTES - 256;
	assert.deepEqual(refusal(await put()), NO_SPACE);
	assert.deepEqual(await errors(), ['memberID:31 alarm:NOSPACE ']);
	assert.deepEqual(harness.worker.proposed, [COMMAND_KIND.alarm]);
});

test('maintenance: quota: once the alarm is raised, a rejected put proposes nothing', async () => {
	harness.sizes.usedBytes = QUOTA_BYTES;
	await put();
	assert.deepEqual(refusal(await put()), NO_SPACE);
	assert.deepEqual(harness.worker.proposed, [COMMAND_KIND.alarm]);
});

test('maintenance: quota: concurrently rejected puts share one alarm', async () => {
	harness.sizes.usedBytes = QUOTA_BYTES;
	const outcomes = await Promise.all([put(), put(), put()]);
	assert.deepEqual(outcomes.map(refusal), [NO_SPACE, NO_SPACE, NO_SPACE]);
	assert.deepEqual(harness.worker.proposed, [COMMAND_KIND.alarm]);
});

test('maintenance: quota: writes admitted since the last measurement are counted', async () => {
	harness.sizes.usedBytes = QUOTA_BYTES - 1_024;
	assert.deepEqual([(await put()).status, (await put()).status, (await put()).status], [0, 0, 0]);
	harness.sizes.usedBytes = QUOTA_BYTES - 10;
	assert.deepEqual(refusal(await put()), NO_SPACE);
});

test('maintenance: quota: deletes, compactions and txns without puts pass', async () => {
	harness.sizes.usedBytes = 2 * QUOTA_BYTES;
	const txn = (operation: pb.RequestOp.$Properties): Promise<RpcOutcome> => harness.kv('Txn', pb.TxnRequest, { success: [operation] });
	assert.equal((await remove()).status, 0);
	assert.equal((await txn({ request_delete_range: { key: KEY } })).status, 0);
	assert.equal((await harness.kv('Compact', pb.CompactionRequest, { revision: 1 as never })).status, 0);
	assert.deepEqual(refusal(await txn({ request_put: { key: KEY } })), NO_SPACE);
});

test('maintenance: quota: one full disk among several voters fails puts with Unavailable, and raises no alarm', async () => {
	harness.sizes.freeBytes = 100;
	assert.deepEqual(refusal(await put()), [CODES.disk_short.grpc, CODES.disk_short.text]);
	assert.deepEqual(harness.worker.proposed, []);
});

test('maintenance: quota: the full disk of a read replica raises no alarm, even if the cluster has only one voter', async () => {
	const { worker } = harness;
	worker.reader.write((view) => {
		const members = readMembers(view);
		const voter = members.find(({ slot }) => slot !== worker.selfSlot);
		for (const member of members) {
			putMember(view, { ...member, learner: member !== voter });
		}
	});
	Object.assign(worker, { isLearner: true, isReadReplica: true });
	harness.sizes.freeBytes = 100;
	assert.deepEqual(refusal(await put()), [CODES.disk_short.grpc, CODES.disk_short.text]);
	assert.deepEqual(worker.proposed, []);
});

test('maintenance: quota: a member that is low on disk space rejects the very next put, and accepts deletes', async () => {
	assert.equal((await put()).status, 0);
	harness.worker.disk.isShort = true;
	assert.deepEqual([(await put()).status, (await remove()).status], [CODES.disk_short.grpc, 0]);
});

test('maintenance: a member with stalled storage refuses serializable reads too, and reports the reason in its status', async () => {
	harness.worker.disk.isStalled = true;
	const range = await harness.kv('Range', pb.RangeRequest, { key: KEY, serializable: true });
	assert.deepEqual(refusal(range), [CODES.storage_stalled.grpc, CODES.storage_stalled.text]);
	assert.deepEqual(await errors(), [CODES.storage_stalled.text]);
});

test('maintenance: quota: a put is rejected even if the alarm cannot be raised', async () => {
	harness.sizes.usedBytes = QUOTA_BYTES;
	harness.worker.refusal = CODES.timeout.code;
	assert.deepEqual(refusal(await put()), NO_SPACE);
});
