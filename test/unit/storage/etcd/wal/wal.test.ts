import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdWal } from '../../../../../src/storage/etcd/wal/wal.ts';
import { WAL_RECORD } from '../../../../../src/storage/etcd/wal/wal-records.ts';
import { FIRST_ROWS, message, type WalRow, walEntry, walFile } from '../../../../support/from-etcd/etcd-folder.ts';

const text = (data: string): Uint8Array => new TextEncoder().encode(data);
const entry = (index: number, term: number, data = `${index}`): WalRow => walEntry({ index, term, data: text(data) });

function read(bytes: Uint8Array, isLast = true): EtcdWal {
	const wal = new EtcdWal(() => true);
	wal.add({ name: 'a.wal', bytes, isLast });
	return wal;
}

test('etcd wal: an entry replaces all entries with the same or a higher index', () => {
	const wal = read(walFile([...FIRST_ROWS, entry(2, 1), entry(3, 1), entry(4, 1), entry(3, 2, 'new')]));
	assert.deepEqual(
		wal.entries.slice(1).map(({ index, term, data }) => [index, term, Buffer.from(data).toString()]),
		[
			[2, 1, '2'],
			[3, 2, 'new'],
		],
	);
	assert.deepEqual([wal.last, wal.termAt(2), wal.termAt(3), wal.termAt(4)], [{ index: 3, term: 2 }, 1, 2, null]);
});

test('etcd wal: the member ID, cluster ID and hard state are read', () => {
	const wal = read(walFile([...FIRST_ROWS, [WAL_RECORD.state, message([1, 7], [2, 10], [3, 1])]]));
	assert.deepEqual([wal.memberId, wal.clusterId, wal.hardState], ['8211f1d0f64f3269', 'ef37ad9dc622a7c4', { term: 7, vote: 'a', commit: 1 }]);
});

test('etcd wal: a snapshot from the leader covers the missing entries', () => {
	const wal = read(walFile([...FIRST_ROWS, [WAL_RECORD.snapshot, message([1, 90], [2, 4])], entry(91, 4)]));
	assert.deepEqual([wal.termAt(90), wal.reachesBackTo(90), wal.reachesBackTo(1), wal.entries.length], [4, true, false, 1]);
});

test("etcd wal: a leader's snapshot that no hard state committed is ignored, even if etcd kept running", () => {
	const rows = [...FIRST_ROWS, entry(2, 1), [WAL_RECORD.snapshot, message([1, 4], [2, 4])] as const];
	const cut = read(walFile(rows));
	assert.deepEqual([cut.last, cut.reachesBackTo(0), cut.entries.length], [{ index: 2, term: 1 }, true, 2]);
	const later = read(walFile([...rows, entry(3, 4), entry(4, 4), entry(5, 4), [WAL_RECORD.state, message([1, 4], [3, 5])]]));
	assert.deepEqual([later.reachesBackTo(0), later.entries.length], [true, 5]);
});

test("etcd wal: a leader's snapshot replaces a longer log of an older term", () => {
	const installed = [
		[WAL_RECORD.snapshot, message([1, 2], [2, 4])],
		[WAL_RECORD.state, message([1, 4], [3, 2])],
	] as const;
	const wal = read(walFile([...FIRST_ROWS, entry(2, 1), entry(3, 1), ...installed]));
	assert.deepEqual([wal.last, wal.entries.length], [{ index: 2, term: 4 }, 0]);
});

test('etcd wal: the log may start at any index, after a snapshot record', () => {
	const wal = read(walFile([[WAL_RECORD.snapshot, message([1, 990], [2, 4])], entry(1_000, 4), entry(1_001, 4)]));
	assert.deepEqual([wal.reachesBackTo(999), wal.reachesBackTo(990), wal.termAt(1_000), wal.termAt(999)], [true, false, 4, null]);
});

test('etcd wal: a torn last record is ignored', () => {
	const whole = walFile([...FIRST_ROWS, entry(2, 1, 'x'.repeat(2_000))]);
	const end = whole.length - 4 * 512;
	whole.fill(0, end - 1_200, end);
	assert.equal(read(whole).last.index, 1);
	assert.equal(read(whole.subarray(0, end - 1_200)).last.index, 1);
});

test('etcd wal: a flipped bit in any byte is either detected or harmless', () => {
	const whole = walFile([...FIRST_ROWS, entry(2, 1), entry(3, 1)]);
	const { entries, hardState } = read(whole);
	let refused = 0;
	for (let at = 0; at < whole.length - 4 * 512; at++) {
		const bytes = Buffer.from(whole);
		bytes.writeUInt8(bytes.readUInt8(at) ^ 0x10, at);
		try {
			const found = read(bytes);
			assert.deepEqual([found.entries, found.hardState], [entries, hardState], `byte ${at}`);
		} catch (error) {
			assert.match(String(error), /etcd's data is corrupt: a\.wal/);
			refused++;
		}
	}
	assert.ok(refused > 200, `${refused} refused`);
});

test('etcd wal: a torn record in any file but the last is corruption', () => {
	const bytes = walFile([...FIRST_ROWS, entry(2, 1, 'x'.repeat(2_000))]);
	bytes.fill(0, bytes.length - 4 * 512 - 1_200);
	assert.throws(() => read(bytes, false), /record checksum mismatch/);
});

test('etcd wal: a gap between entries is corruption', () => {
	assert.throws(() => read(walFile([...FIRST_ROWS, entry(2, 1), entry(4, 1)])), /gap between entries 2 and 4/);
});
