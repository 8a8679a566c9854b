/** Two members of which only one can dial the other, and clones of a member. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { toIndex, toTerm } from '../../../../src/base/brand.ts';
import { ReverseCalls } from '../../../../src/net/peers/reverse/calls.ts';
import { mayReceiveInReverse, maySendInReverse } from '../../../../src/net/peers/reverse/trust.ts';
import { DISK, PROGRESS } from '../../../../src/net/peers/rpcs.ts';
import { CHANNEL } from '../../../../src/protocol/messages.ts';
import { updateCommandFor } from '../../../../src/state/members/moved.ts';
import { eventually } from '../../../support/eventually.ts';
import { addressOf, CLUSTER_ID, introduce, TestCluster, type TestMember, text, UNREACHABLE_URL } from './peer-harness.ts';

const LIMIT = { timeout: 60_000 };
const TIMING = { checkMilliseconds: 20, silentChecksMax: 1_000 };

/** `a` has a wrong URL for `b`, and `b` reaches `a` through the proxy. */
async function openOneWay(t: TestContext) {
	const cluster = new TestCluster();
	t.after(() => cluster.close());
	const [a, b] = [await cluster.open(1, TIMING), await cluster.open(2, TIMING)];
	const proxy = await cluster.openProxy(a.url);
	for (const { network } of [a, b]) {
		network.links.setMembers(CLUSTER_ID, [addressOf(a, proxy.url), addressOf(b, UNREACHABLE_URL)], []);
	}
	await a.ups.untilCount(1);
	return { cluster, a, b, proxy };
}

async function assertDelivers(from: TestMember, to: TestMember): Promise<void> {
	for (const [name, channel] of Object.entries(CHANNEL)) {
		const hasArrived = (): boolean => {
			from.network.links.send(to.slot, channel, false, Buffer.from(name));
			from.network.links.flush();
			return to.received.values.some(({ bytes }) => text(bytes) === name);
		};
		await eventually(hasArrived, { what: `a frame on the ${name} channel` });
	}
}

const linkOf = ({ network }: TestMember) => network.links.stats().members[0];
const untilDirect = (member: TestMember) =>
	eventually(() => linkOf(member)?.isUp === true && linkOf(member)?.reverse === undefined, { what: 'a direct connection' });

test('peer network: reverse: frames reach a member that cannot be dialed, also after a reset', LIMIT, async (t) => {
	const { a, b, proxy } = await openOneWay(t);
	proxy.disconnect();
	await a.ups.untilCount(2);
	await assertDelivers(a, b);
	assert.equal(a.ups.values[0], b.slot);
});

test('peer network: reverse: a snapshot reaches a member that cannot be dialed', LIMIT, async (t) => {
	const { a, b } = await openOneWay(t);
	const [path, content] = [join(a.directory, 'snapshot'), randomBytes(3 * 2 ** 20)];
	writeFileSync(path, content);
	const file = { to: b.slot, index: toIndex(5), term: toTerm(1), leaderTerm: toTerm(1), path };
	assert.equal(await new Promise((done) => a.network.links.sendSnapshot(file, done)), true);
	await b.snapshots.untilCount(1);
	assert.ok(readFileSync(b.snapshots.values[0]?.path ?? '').equals(content), 'the received file equals the sent one');
});

test('peer network: reverse: concurrent RPCs succeed, and only the first tries a dial', LIMIT, async (t) => {
	const { a, b } = await openOneWay(t);
	const calls = new ReverseCalls((call, done) => a.network.links.callInReverse(call, done));
	const dial = t.mock.fn(async () => null);
	const call = { to: b.id, input: {}, milliseconds: LIMIT.timeout };
	await calls.call({ ...call, rpc: DISK }, dial);
	const both = () => [calls.call({ ...call, rpc: DISK }, dial), calls.call({ ...call, rpc: PROGRESS }, dial)];
	const results = await Promise.all(Array.from({ length: 4 }, both).flat());
	assert.deepEqual([results.includes(null), dial.mock.callCount()], [false, 1]);
});

for (const kind of ['direct', 'reverse']) {
	test(`peer network: clones: a clone does not displace a ${kind} connection`, LIMIT, async (t) => {
		const { cluster, a, b } = await openOneWay(t);
		if (kind === 'direct') {
			introduce(a, b);
			await untilDirect(a);
		}
		const clone = await cluster.open(2, TIMING);
		clone.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
		await clone.cloneReports.untilCount(1);
		await assertDelivers(a, b);
		assert.deepEqual([b.downs.values, clone.ups.values, clone.received.values], [[], [], []]);
	});
}

test('peer network: clones: the old machine at the listed URL does not displace a member that has moved', LIMIT, async (t) => {
	const { cluster, a, b } = await openOneWay(t);
	const oldMachine = await cluster.open(2, TIMING);
	introduce(a, oldMachine);
	await oldMachine.cloneReports.untilCount(1);
	await eventually(() => /is a clone/.test(linkOf(a)?.reverse?.dialError ?? ''), { what: 'a dial that reaches the old machine' });
	await assertDelivers(a, b);
	assert.deepEqual([a.downs.values, b.cloneReports.values, oldMachine.received.values], [[], [], []]);
});

test('peer network: clones: a clone that keeps running stays out after its member has stopped', LIMIT, async (t) => {
	const { cluster, a, b } = await openOneWay(t);
	const clone = await cluster.open(2, TIMING);
	introduce(a, clone);
	await clone.cloneReports.untilCount(1);
	await b.network.close();
	await a.unreachables.untilCount(1);
	await clone.cloneReports.untilCount(clone.cloneReports.values.length + 4);
	assert.deepEqual([a.ups.values.length, clone.ups.values], [1, []]);
});

test('peer network: clones: a member that reboots behind a connection that stays open is no clone', LIMIT, async (t) => {
	const { cluster, a, b, proxy } = await openOneWay(t);
	proxy.cut();
	const rebooted = await cluster.open(2, TIMING);
	introduce(a, rebooted);
	await eventually(() => (linkOf(rebooted)?.fail ?? 0) >= 6, { what: 'several refusals' });
	await b.network.close();
	proxy.close();
	await assertDelivers(rebooted, a);
	assert.deepEqual(rebooted.cloneReports.values, []);
});

test('peer network: clones: a member that cannot write convicts no clone until its storage recovers', LIMIT, async (t) => {
	const cluster = new TestCluster();
	t.after(() => cluster.close());
	const checkStorage = t.mock.fn(async () => false);
	const [a, b, copy] = [await cluster.open(1, TIMING), await cluster.open(2, TIMING, { checkStorage }), await cluster.open(2, TIMING)];
	introduce(a, b);
	await a.ups.untilCount(1);
	copy.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	await eventually(() => (linkOf(copy)?.fail ?? 0) >= 6, { what: 'several refusals' });
	assert.deepEqual([copy.cloneReports.values, copy.ups.values], [[], []]);
	checkStorage.mock.mockImplementation(async () => true);
	await copy.cloneReports.untilCount(1);
});

test("peer network: clones: a member that is connected to its peer ignores the verdict of that peer's old machine", LIMIT, async (t) => {
	const { cluster, a, b } = await openOneWay(t);
	const [oldA, oldB] = [await cluster.open(1, TIMING), await cluster.open(2, TIMING)];
	introduce(oldA, oldB);
	await oldB.ups.untilCount(1);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(oldB)], []);
	await eventually(() => /is a clone/.test(linkOf(a)?.reverse?.dialError ?? ''), { what: "the old machine's verdict" });
	await assertDelivers(a, b);
	assert.deepEqual(a.cloneReports.values, []);
});

test('peer network: clones: a snapshot from a clone is refused', LIMIT, async (t) => {
	const { cluster, a, b } = await openOneWay(t);
	const clone = await cluster.open(2, TIMING);
	clone.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	const path = join(clone.directory, 'snapshot');
	writeFileSync(path, 'content');
	const file = { to: a.slot, index: toIndex(5), term: toTerm(1), leaderTerm: toTerm(1), path };
	assert.equal(await new Promise((done) => clone.network.links.sendSnapshot(file, done)), false);
});

test('peer network: reverse: a connection must be as well authenticated as the one that it replaces', () => {
	const [https, http] = ['https://a:1', 'http://a:1'];
	const mutual = { requiresCertificate: true, isSelfSigned: false };
	assert.equal(maySendInReverse([https], true, mutual), true);
	assert.equal(maySendInReverse([https], false, mutual), false);
	assert.equal(maySendInReverse([https], true, { ...mutual, requiresCertificate: false }), false);
	assert.equal(mayReceiveInReverse([https], https, mutual), true);
	assert.equal(mayReceiveInReverse([https], http, mutual), false);
	assert.equal(mayReceiveInReverse([https], https, { ...mutual, isSelfSigned: true }), false);
});

test('peer network: reverse: no update is advised for a listed URL, the default URL or shell syntax', () => {
	for (const advertised of ['', 'http://a:1', 'http://localhost:2380', 'http://b:1;true']) {
		assert.equal(updateCommandFor({ id: 'abc', urls: ['http://a:1'] }, advertised), null);
	}
});
