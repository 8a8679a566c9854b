import assert from 'node:assert/strict';
import { test } from 'node:test';
import { walOptions } from '../../../../../src/storage/wal/files/open-wal.ts';
import type { Segment, SegmentFiles } from '../../../../../src/storage/wal/segments/segment-files.ts';
import { prepareFirst, SegmentRing } from '../../../../../src/storage/wal/segments/segment-ring.ts';

const MIB = 2 ** 20;

/** Fake files that have sizes but no contents. */
function sizeOnlyFiles(): SegmentFiles {
	const unexpected = (): never => assert.fail('the ring must not read or write');
	let last: Segment = { id: 0, bytes: 0 };
	let filled = 0;
	return {
		list: () => [],
		prepare: (bytes) => {
			last = { id: last.id + 1, bytes };
			filled = 0;
		},
		fill: (bytesMax) => {
			filled += bytesMax;
			return filled < last.bytes ? null : last;
		},
		write: unexpected,
		fsync: unexpected,
		fsyncInBackground: unexpected,
		read: unexpected,
		close: () => {},
	};
}

test('WAL: segment ring: a record is not overwritten for at least 64 MiB, even if the log is compacted immediately', () => {
	const options = walOptions(1);
	const files = sizeOnlyFiles();
	const ring = new SegmentRing(options, files, { used: [], spares: [prepareFirst(files, options.firstSegmentBytes)], migrateAt: 0, tail: null });
	/** When each segment was last written, measured in total MiB written. */
	const writtenAt = new Map<number, number>();
	let least = Number.POSITIVE_INFINITY;
	for (let written = 1; written <= 1_000; written++) {
		if (!ring.fits(MIB)) {
			assert.ok(ring.rotate(MIB), 'a spare is ready in time');
			least = Math.min(least, written - (writtenAt.get(ring.active.id) ?? Number.NEGATIVE_INFINITY));
			ring.release();
		}
		ring.advance(MIB);
		writtenAt.set(ring.active.id, written);
		while (ring.wantsSpare) {
			ring.prepareSlice(MIB);
		}
	}
	assert.ok(least >= 64, `overwritten after only ${least} MiB`);
});

function fullRingWith(freeBytes: number): SegmentRing {
	const files = { ...sizeOnlyFiles(), freeBytes: () => freeBytes };
	const ring = new SegmentRing(walOptions(1), files, { used: [], spares: [prepareFirst(files, MIB)], migrateAt: 0, tail: null });
	ring.advance(MIB);
	return ring;
}

test('WAL: segment ring: no spare is preallocated on a nearly full disk', () => {
	assert.deepEqual([fullRingWith(30 * MIB).wantsSpare, fullRingWith(100 * MIB).wantsSpare], [false, true]);
});

test('WAL: segment ring: a waiting record gets a segment that fits on a nearly full disk', () => {
	const ring = fullRingWith(16 * MIB);
	ring.prepareNow(MIB);
	ring.rotate(MIB);
	assert.equal(ring.active.bytes, 4 * MIB);
});

test('WAL: segment ring: a ring of small segments grows again, within its limit, once the disk has space', () => {
	let freeBytes = 4 * MIB;
	const files = { ...sizeOnlyFiles(), freeBytes: () => freeBytes };
	const ring = new SegmentRing(walOptions(1), files, { used: [], spares: [prepareFirst(files, MIB)], migrateAt: 0, tail: null });
	const grow = (): number[] => {
		const sizes: number[] = [];
		while (ring.mayGrow && sizes.length < 100) {
			ring.advance(ring.active.bytes);
			ring.prepareNow(MIB);
			ring.rotate(MIB);
			sizes.push(ring.active.bytes / MIB);
		}
		return sizes;
	};
	assert.deepEqual(grow(), Array(7).fill(1));
	freeBytes = 1_000 * MIB;
	assert.ok(ring.wantsSpare);
	assert.deepEqual(grow(), Array(7).fill(32));
});
