/** Snapshot transfers between members: streaming, verification, and cleanup after an interruption. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { appendFile, mkdir, open, readdir, stat, writeFile } from 'node:fs/promises';
import { type ClientRequest, createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index, Term } from '../../../../src/base/brand.ts';
import { SnapshotReceiver } from '../../../../src/net/peers/snapshots/receiver.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import type { OutgoingSnapshot } from '../../../../src/protocol/interfaces/peer-links.ts';
import { freeBytesAt } from '../../../../src/storage/fs/full-disk.ts';
import { eventually } from '../../../support/eventually.ts';
import { Relay } from '../../../support/network/relay.ts';
import { addressOf, CLUSTER_ID, introduce, TestCluster, type TestMember } from './peer-harness.ts';

const LIMIT = { timeout: 60_000 };
const MEGABYTES = 50;
let cluster = new TestCluster();

afterEach(async () => {
	await cluster.close();
	cluster = new TestCluster();
});

async function openPair(timing = {}): Promise<readonly [TestMember, TestMember]> {
	const pair = [await cluster.open(1, timing), await cluster.open(2, timing)] as const;
	introduce(...pair);
	return pair;
}

async function spool(member: TestMember, megabytes: number): Promise<string> {
	const path = join(member.directory, 'spool');
	const handle = await open(path, 'w');
	for (let i = 0; i < megabytes; i++) {
		await handle.writeFile(Buffer.alloc(2 ** 20, `megabyte ${i} `));
	}
	await handle.writeFile('and a rest');
	await handle.close();
	return path;
}

async function hash(path: string): Promise<string> {
	const digest = createHash('sha256');
	for await (const chunk of createReadStream(path)) {
		digest.update(chunk);
	}
	return digest.digest('hex');
}

function outgoing(to: TestMember, path: string): OutgoingSnapshot {
	return { to: to.slot, index: 700 as Index, term: 4 as Term, leaderTerm: 5 as Term, path };
}

function send(from: TestMember, to: TestMember, path: string): Promise<boolean> {
	return new Promise((resolve) => from.network.links.sendSnapshot(outgoing(to, path), resolve));
}

/** The headers of the first member's requests. */
function identityTo(member: TestMember): Record<string, string> {
	return { ...cluster.members[0]?.handshake, 'X-Etcd-Cluster-ID': CLUSTER_ID, 'X-Server-From': 'abc1', 'X-Raft-To': member.id };
}

/** A manual sender that can stall or send wrong headers. `status` resolves with the HTTP status, or null if the connection broke. */
function sendByHand(
	to: TestMember,
	headers: Record<string, string | number>,
	path = '/raft/snapshot',
): { readonly sender: ClientRequest; readonly status: Promise<number | null> } {
	const transfer = { 'X-Raft-Snapshot-Id': 'manual', 'X-Raft-Snapshot-Offset': 0 };
	const point = { 'X-Raft-Snapshot-Index': 700, 'X-Raft-Snapshot-Term': 4, 'X-Raft-Leader-Term': 5 };
	const sender = request(`${to.url}${path}`, { method: 'POST', agent: false, headers: { ...identityTo(to), ...transfer, ...point, ...headers } });
	const status = new Promise<number | null>((resolve) => {
		sender.on('response', (response) => {
			response.resume();
			resolve(response.statusCode ?? null);
		});
		sender.on('error', () => resolve(null));
	});
	return { sender, status };
}

function incoming(member: TestMember): Promise<string[]> {
	return readdir(join(member.directory, 'incoming'));
}

test(`peer snapshot: ${MEGABYTES} MB arrive intact, and the spool file is deleted`, LIMIT, async () => {
	const [a, b] = await openPair();
	const path = await spool(a, MEGABYTES);
	const before = await hash(path);
	assert.equal(await send(a, b, path), true);
	await b.snapshots.untilCount(1);
	const arrival = b.snapshots.values[0];
	assert.ok(arrival !== undefined);
	const { path: arrived, ...point } = arrival;
	assert.deepEqual(point, { from: a.slot, index: 700, term: 4, leaderTerm: 5 });
	assert.equal(await hash(arrived), before);
	assert.equal(existsSync(path), false);
	assert.equal((await incoming(b)).length, 1);
});

test('peer snapshot: a transfer to an unreachable member fails and deletes the file', LIMIT, async () => {
	const [a, b] = await openPair({ snapshotResumeMilliseconds: 200 });
	const path = await spool(a, 1);
	await b.network.close();
	assert.equal(await send(a, b, path), false);
	assert.equal(existsSync(path), false);
});

test('peer snapshot: a second transfer to the same member is rejected while the first is in progress', LIMIT, async () => {
	const [a, b] = await openPair();
	const first = send(a, b, await spool(a, 8));
	const path = join(a.directory, 'second');
	await writeFile(path, 'second');
	assert.equal(await send(a, b, path), false);
	assert.equal(await first, true);
	assert.equal(b.snapshots.values.length, 1);
});

test('peer snapshot: a transfer without an ID is rejected', LIMIT, async () => {
	const [, b] = await openPair();
	const point = { 'X-Raft-Snapshot-Index': '700', 'X-Raft-Snapshot-Term': '4', 'X-Raft-Leader-Term': '5', 'X-Raft-Snapshot-Offset': '0' };
	const response = await fetch(`${b.url}/raft/snapshot`, { method: 'POST', headers: { ...identityTo(b), ...point }, body: '12345' });
	assert.equal(response.status, 400);
});

test('peer snapshot: a stalled transfer is aborted', LIMIT, async () => {
	const [, b] = await openPair({ snapshotStallMilliseconds: 100, snapshotResumeMilliseconds: 1 });
	const { sender, status } = sendByHand(b, { 'Content-Length': 10 * 2 ** 20 });
	sender.write(Buffer.alloc(1_000));
	assert.equal(await status, null);
	await b.lines.until((lines) => lines.includes('failed to receive a snapshot'));
	await eventually(async () => (await incoming(b)).length === 0, { what: 'the partial file to be deleted' });
});

test('peer snapshot: a wrong checksum is rejected and leaves no file behind', LIMIT, async () => {
	const [, b] = await openPair();
	const { sender, status } = sendByHand(b, { 'Content-Length': 1_004 });
	sender.end(Buffer.alloc(1_004, 1));
	assert.equal(await status, 422);
	assert.deepEqual(await incoming(b), []);
	assert.deepEqual(b.snapshots.values, []);
});

test('peer snapshot: the checksum may be split across chunks', LIMIT, async () => {
	const [, b] = await openPair();
	const file = Buffer.from('a small snapshot');
	const trailer = Buffer.alloc(4);
	trailer.writeUInt32BE(crc32(file));
	const { sender, status } = sendByHand(b, { 'Content-Length': file.length + 4 });
	for (const byte of Buffer.concat([file, trailer])) {
		await new Promise<void>((resolve) => sender.write(Buffer.of(byte), () => resolve()));
	}
	sender.end();
	assert.equal(await status, 200);
});

test('peer snapshot: a snapshot larger than the free space is rejected before anything is written', LIMIT, async () => {
	const [, b] = await openPair();
	const { sender, status } = sendByHand(b, { 'Content-Length': Number.MAX_SAFE_INTEGER - 1 });
	sender.flushHeaders();
	assert.equal(await status, 507);
	sender.destroy();
	assert.deepEqual(await incoming(b), []);
});

test('peer snapshot: a snapshot that fits, but not together with the store built from it, is rejected and counted', LIMIT, async () => {
	const [, b] = await openPair();
	const { sender, status } = sendByHand(b, { 'Content-Length': Math.floor(0.6 * (freeBytesAt(b.directory) ?? 0)) });
	sender.flushHeaders();
	assert.equal(await status, 507);
	sender.destroy();
	const counted = b.network.metrics().find(({ name }) => name === 'quorate_snapshots_refused_total');
	assert.equal(counted?.values[0]?.value, 1);
});

test('peer snapshot: a large snapshot is fsynced periodically, so that the last fsync is short', LIMIT, async (t) => {
	const [a, b] = await openPair();
	const path = await spool(a, MEGABYTES);
	const handle = await open(path, 'r');
	const fsyncs = t.mock.method(Object.getPrototypeOf(handle), 'datasync');
	await handle.close();
	assert.equal(await send(a, b, path), true);
	assert.equal(fsyncs.mock.callCount(), 12);
});

test('peer snapshot: an invalid index is rejected', LIMIT, async () => {
	const [, b] = await openPair();
	const { sender, status } = sendByHand(b, { 'Content-Length': 5, 'X-Raft-Snapshot-Index': 'seven' });
	sender.end('12345');
	assert.equal(await status, 400);
});

test('peer snapshot: an unknown peer is rejected', LIMIT, async () => {
	const [, b] = await openPair();
	const { sender, status } = sendByHand(b, { 'Content-Length': 5, 'X-Server-From': 'abc7' });
	sender.end('12345');
	assert.equal(await status, 403);
});

test('peer snapshot: snapshots of a previous process are deleted at startup, and other files are kept', LIMIT, async () => {
	const a = await cluster.open(1);
	const directory = join(a.directory, 'other');
	await mkdir(directory);
	for (const name of ['1-1-from-2-1.part', '9-2-from-2-3.snapshot', 'README']) {
		await writeFile(join(directory, name), 'x');
	}
	await SnapshotReceiver.open({
		directory,
		stallMilliseconds: 1_000,
		keepMilliseconds: 1_000,
		logger: SILENT,
		arriving: () => {},
		arrived: () => {},
	});
	assert.deepEqual(await readdir(directory), ['README']);
});

/** Makes `a` reach `b` through `url`. */
function route(a: TestMember, b: TestMember, url: string): void {
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b, url)], []);
}

/** Uploads 1,000 bytes of a 2,000-byte snapshot with the ID `first`, and breaks the connection. Returns the rest, with the checksum. */
async function leavePartial(to: TestMember): Promise<Buffer> {
	const file = Buffer.alloc(2_000, 'snapshot');
	const { sender } = sendByHand(to, { 'Content-Length': 2_004, 'X-Raft-Snapshot-Id': 'first', 'X-Raft-Snapshot-Offset': 0 });
	sender.write(file.subarray(0, 1_000));
	await eventually(async () => (await incoming(to)).length === 1, { what: 'the partial file' });
	sender.destroy();
	await to.lines.until((lines) => lines.includes('failed to receive a snapshot'));
	const trailer = Buffer.alloc(4);
	trailer.writeUInt32BE(crc32(file));
	return Buffer.concat([file.subarray(1_000), trailer]);
}

function resumeByHand(to: TestMember, rest: Buffer, headers: Record<string, string | number> = {}): Promise<number | null> {
	const resumed = { 'Content-Length': rest.length, 'X-Raft-Snapshot-Id': 'first', 'X-Raft-Snapshot-Offset': 1_000 };
	const { sender, status } = sendByHand(to, { ...resumed, ...headers });
	sender.end(rest);
	return status;
}

test('peer snapshot: resume: a file arrives intact although no connection can carry more than a tenth of it', LIMIT, async (t) => {
	const [a, b] = await openPair();
	const proxy = await Relay.open(b.url, { bytesMax: 2_000_000 });
	t.after(() => proxy.close());
	route(a, b, proxy.url);
	const path = await spool(a, 20);
	const before = await hash(path);
	assert.equal(await send(a, b, path), true);
	await b.snapshots.untilCount(1);
	assert.equal(await hash(b.snapshots.values[0]?.path ?? ''), before);
});

test('peer snapshot: resume: a transfer whose attempts gain nothing fails', LIMIT, async (t) => {
	const [a, b] = await openPair();
	const proxy = await Relay.open(b.url);
	t.after(() => proxy.close());
	// Queries for the offset pass, so the member counts as reachable.
	proxy.reject(/^POST \/raft\/snapshot /);
	route(a, b, proxy.url);
	assert.equal(await send(a, b, await spool(a, 1)), false);
	assert.equal(a.lines.values.filter((line) => line === 'failed to send a snapshot').length, 5);
});

test('peer snapshot: resume: another ID, index, term, offset or size cannot continue a partial file', LIMIT, async () => {
	const [, b] = await openPair();
	const rest = await leavePartial(b);
	const statuses = [
		await resumeByHand(b, rest, { 'X-Raft-Snapshot-Id': 'second' }),
		await resumeByHand(b, rest, { 'X-Raft-Snapshot-Index': 701 }),
		await resumeByHand(b, rest, { 'X-Raft-Leader-Term': 6 }),
		await resumeByHand(b, rest.subarray(1), { 'X-Raft-Snapshot-Offset': 1_001 }),
		await resumeByHand(b, rest.subarray(1)),
		await resumeByHand(b, rest),
	];
	assert.deepEqual(statuses, [409, 409, 409, 409, 409, 200]);
});

test('peer snapshot: resume: the checksum covers the whole file', LIMIT, async () => {
	const [, b] = await openPair();
	const rest = await leavePartial(b);
	rest.writeUInt32BE(crc32(rest.subarray(0, 1_000)), 1_000);
	assert.equal(await resumeByHand(b, rest), 422);
	assert.deepEqual(await incoming(b), []);
});

test('peer snapshot: resume: a partial file is deleted if the sender does not return', LIMIT, async () => {
	const [, b] = await openPair({ snapshotStallMilliseconds: 500, snapshotResumeMilliseconds: 1 });
	await leavePartial(b);
	await eventually(async () => (await incoming(b)).length === 0, { what: 'the partial file to be deleted' });
});

test('peer snapshot: resume: a new transfer replaces the partial file', LIMIT, async () => {
	const [a, b] = await openPair();
	await leavePartial(b);
	assert.equal(await send(a, b, await spool(a, 1)), true);
	assert.deepEqual(await incoming(b), ['700-4-from-1-2.snapshot']);
});

test('peer snapshot: resume: the leader of an earlier term cannot replace the partial file', LIMIT, async () => {
	const [, b] = await openPair();
	const rest = await leavePartial(b);
	const stale = await resumeByHand(b, rest, { 'X-Raft-Snapshot-Id': 'stale', 'X-Raft-Snapshot-Offset': 0, 'X-Raft-Leader-Term': 4 });
	assert.deepEqual([stale, await resumeByHand(b, rest)], [409, 200]);
});

test('peer snapshot: resume: the offset of a complete transfer includes the checksum', LIMIT, async () => {
	const [, b] = await openPair();
	await resumeByHand(b, await leavePartial(b));
	const headers = { ...identityTo(b), 'X-Raft-Snapshot-Id': 'first' };
	assert.equal(await (await fetch(`${b.url}/raft/snapshot/offset`, { headers })).text(), '2004');
});

function untilReceived(member: TestMember, bytes: number): Promise<unknown> {
	const sizeOf = async (name?: string) => (name === undefined ? 0 : (await stat(join(member.directory, 'incoming', name))).size);
	return eventually(async () => (await sizeOf((await incoming(member))[0])) >= bytes, { what: `${bytes} received bytes` });
}

/** Sends the complete file, and returns the name under which it arrived intact. */
async function completeTransfer(from: TestMember, to: TestMember, path: string): Promise<string> {
	const before = await hash(path);
	assert.equal(await send(from, to, path), true);
	await to.snapshots.untilCount(1);
	assert.equal(await hash(to.snapshots.values[0]?.path ?? ''), before);
	return (await incoming(to)).join();
}

test('peer snapshot: prefix: a file is sent as it grows, and reaches Raft only once it is complete', LIMIT, async () => {
	const [a, b] = await openPair();
	a.network.links.sendSnapshotPrefix(outgoing(b, join(a.directory, 'spool')), 2 ** 24);
	const path = await spool(a, 3);
	await untilReceived(b, 3 * 2 ** 20);
	await appendFile(path, Buffer.alloc(2 ** 21, 'later'));
	await untilReceived(b, 5 * 2 ** 20);
	assert.deepEqual(b.snapshots.values, []);
	assert.equal(await completeTransfer(a, b, path), '700-4-from-1-1.snapshot');
	assert.ok(!b.lines.values.includes('failed to receive a snapshot'));
});

test('peer snapshot: prefix: a broken prefix is resumed, not sent again', LIMIT, async (t) => {
	const [a, b] = await openPair();
	const proxy = await Relay.open(b.url, { bytesMax: 3_000_000 });
	t.after(() => proxy.close());
	route(a, b, proxy.url);
	const path = await spool(a, 1);
	a.network.links.sendSnapshotPrefix(outgoing(b, path), 2 ** 24);
	await untilReceived(b, 2 ** 20);
	await appendFile(path, Buffer.alloc(2 ** 23, 'later'));
	await b.lines.until((lines) => lines.includes('failed to receive a snapshot'));
	assert.equal(await completeTransfer(a, b, path), '700-4-from-1-1.snapshot');
});

test('peer snapshot: prefix: the prefix of an earlier term is not continued', LIMIT, async () => {
	const [a, b] = await openPair();
	const path = await spool(a, 2);
	a.network.links.sendSnapshotPrefix({ ...outgoing(b, path), leaderTerm: 4 as Term }, 2 ** 24);
	await untilReceived(b, 2 ** 21);
	assert.equal(await completeTransfer(a, b, path), '700-4-from-1-2.snapshot');
});

test('peer snapshot: prefix: a canceled prefix expires, and never reaches Raft', LIMIT, async () => {
	const [a, b] = await openPair({ snapshotStallMilliseconds: 1_000, snapshotResumeMilliseconds: 1 });
	a.network.links.sendSnapshotPrefix(outgoing(b, await spool(a, 2)), 2 ** 24);
	await untilReceived(b, 2 ** 20);
	a.network.links.cancelSnapshotPrefix();
	await eventually(async () => (await incoming(b)).length === 0, { what: 'the partial file to be deleted' });
	assert.deepEqual(b.snapshots.values, []);
});

test('peer snapshot: prefix: a bound that is invalid, exceeded or too large for the disk leaves no file', LIMIT, async () => {
	const [, b] = await openPair();
	const statuses = [];
	for (const bytesMax of ['many', 10, 2 ** 50]) {
		const { sender, status } = sendByHand(b, { 'X-Raft-Snapshot-Bytes-Max': bytesMax }, '/raft/snapshot/prefix');
		sender.end('eleven byte');
		statuses.push(await status);
	}
	assert.deepEqual([statuses, await incoming(b)], [[400, 413, 507], []]);
});

test('peer snapshot: prefix: a member that rejects the prefix is sent the whole file', LIMIT, async (t) => {
	const [a, b] = await openPair();
	const uploads: unknown[] = [];
	const other = createServer((upload, response) => {
		if (upload.method !== 'POST') {
			response.end('0');
		} else if (uploads.push(upload.headers['content-length'] ?? upload.url) === 1) {
			response.writeHead(507).end(() => upload.destroy());
		} else {
			upload.resume().on('end', () => response.end());
		}
	});
	await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
	t.after(() => other.close().closeAllConnections());
	route(a, b, `http://127.0.0.1:${(other.address() as AddressInfo).port}`);
	const path = await spool(a, 8);
	a.network.links.sendSnapshotPrefix(outgoing(b, path), 2 ** 24);
	await eventually(() => uploads.length === 1, { what: 'the prefix' });
	assert.equal(await send(a, b, path), true);
	assert.deepEqual(uploads, ['/raft/snapshot/prefix', String(2 ** 23 + 14)]);
});
