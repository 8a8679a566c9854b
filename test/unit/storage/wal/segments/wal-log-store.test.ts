/** Behavior specific to the WAL: its writes, segments and migration. The common LogStore contract is in log-store.test.ts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index } from '../../../../../src/base/brand.ts';
import { WAL_FULL_SEGMENTS_LEFT } from '../../../../../src/base/limits.ts';
import { EngineLogStore } from '../../../../../src/storage/wal/engine-log-store.ts';
import type { WalLogStore } from '../../../../../src/storage/wal/segments/wal-log-store.ts';
import { batch, newLogEngine, openLog, point, texts } from '../../../../support/storage/log-fixtures.ts';
import { WalMedium } from '../../../../support/storage/log-media.ts';
import { WalDisk } from '../../../../support/storage/wal-disk.ts';

const BYTES_MAX = 2 ** 20;

function appendMany(log: WalLogStore, count: number, bytes = 60): void {
	for (let i = 0; i < count; i++) {
		const { last } = log.contents();
		log.append([batch({ first: last + 1, terms: [2], commit: last, label: '.'.repeat(bytes) })]);
	}
}

function migrateAll(log: WalLogStore): void {
	while (log.sweep(100)) {}
}

function readAll(log: Pick<WalLogStore, 'read' | 'contents'>): readonly string[] {
	const { before, last } = log.contents();
	return texts(log.read((before.index + 1) as Index, (last + 1) as Index, BYTES_MAX));
}

test('WAL: store: an append is one write and one fsync, however many batches it has', () => {
	const medium = new WalMedium({ recordBytesMax: 2 ** 20 });
	const log = medium.open();
	const changes: string[] = [];
	medium.disk.before = (change) => changes.push(change);
	log.append([batch({ first: 1, terms: [1, 1] }), batch({ first: 3, terms: [2] }), batch({ term: 3, vote: 1 })]);
	assert.deepEqual(changes, ['write', 'flush']);
});

test('WAL: store: an append that exceeds the record size becomes several records, each fsynced before the next is written', () => {
	const medium = new WalMedium({ recordBytesMax: 64 });
	const log = medium.open();
	const changes: string[] = [];
	medium.disk.before = (change) => changes.push(change);
	log.append([batch({ first: 1, terms: [1, 1, 1] }), batch({ first: 4, terms: [2] })]);
	assert.deepEqual(changes, ['write', 'flush', 'write', 'flush']);
	assert.equal(medium.open().contents().last, 4);
});

test('WAL: store: full segments are migrated into the engine, and reads are the same before, during and after', () => {
	const medium = new WalMedium();
	const log = medium.open();
	appendMany(log, 30);
	const expected = readAll(log);
	const ends = new Set<number>();
	while (log.sweep(1)) {
		ends.add(new EngineLogStore(medium.engine.fork(), crc32).contents().last);
		assert.deepEqual(readAll(log), expected);
	}
	assert.ok(ends.size > 10, `the engine grew by single entries: ${[...ends].join(' ')}`);
	assert.deepEqual(readAll(medium.open()), expected);
});

test('WAL: store: the byte limit applies to a whole read that spans the engine and the WAL', () => {
	const medium = new WalMedium();
	const log = medium.open();
	appendMany(log, 30);
	migrateAll(log);
	const { last } = new EngineLogStore(medium.engine.fork(), crc32).contents();
	assert.ok(last > 2 && last < 28, `the engine ends at ${last}`);
	const one = readAll(log)[0]?.length ?? 0;
	const around = log.read((last - 1) as Index, (last + 5) as Index, 4 * (one + 12 + 1));
	assert.equal(around.terms.length, 4);
	assert.equal(log.read((last - 1) as Index, (last + 5) as Index, 2 * (one + 12 + 1)).terms.length, 2);
});

test('WAL: store: entries compacted before migration never reach the engine, and a kill at any write leaves a consistent log', () => {
	const medium = new WalMedium();
	const log = medium.open();
	const images: WalMedium[] = [];
	medium.before = () => images.push(medium.fork());
	appendMany(log, 60);
	log.compact(50 as Index);
	migrateAll(log);
	assert.deepEqual(readAll(log).length, 10);
	for (const image of [...images, medium.fork()]) {
		const found = image.open();
		const { before, last } = found.contents();
		assert.ok(before.index <= 50 && last <= 60, `(${before.index}, ${last}]`);
		assert.equal(readAll(found).length, last - before.index);
		migrateAll(found);
		assert.equal(readAll(found).length, last - before.index);
	}
	assert.deepEqual(medium.fork().open().contents(), log.contents());
});

test('WAL: store: a record with many entries is migrated in parts, and a kill between parts loses nothing', () => {
	const medium = new WalMedium({ firstSegmentBytes: 4_096, recordBytesMax: 2 ** 20 });
	const log = medium.open();
	log.append([
		batch({ first: 1, terms: new Array(30).fill(1), commit: 25, mark: point(90, 1) }),
		batch({ truncateFrom: 28, first: 28, terms: [2, 2], commit: 29 }),
	]);
	appendMany(log, 40);
	const expected = readAll(log);
	for (let slice = 0; slice < 20; slice++) {
		log.sweep(4);
		const image = medium.fork().open();
		assert.deepEqual(readAll(image), expected);
		migrateAll(image);
		assert.deepEqual([readAll(image), image.contents()], [expected, log.contents()]);
	}
});

test('WAL: store: an entry larger than a segment gets a larger segment, and is migrated normally', () => {
	const medium = new WalMedium();
	const log = medium.open();
	appendMany(log, 3);
	appendMany(log, 1, 100_000);
	appendMany(log, 30);
	const expected = readAll(log);
	migrateAll(log);
	assert.deepEqual([readAll(log), readAll(medium.open())], [expected, expected]);
});

test('WAL: store: segments are reused, so there are never more than four', () => {
	const medium = new WalMedium();
	const log = medium.open();
	for (let i = 0; i < 300; i++) {
		appendMany(log, 1);
		log.maybeMaintain();
		assert.ok(medium.disk.list().length <= 4);
	}
	assert.equal(readAll(medium.open()).length, 300);
});

test('WAL: store: without maintenance between appends, appends block for space and lose nothing', () => {
	const medium = new WalMedium();
	const log = medium.open();
	appendMany(log, 300);
	assert.ok(medium.disk.list().length <= 4);
	assert.equal(readAll(medium.open()).length, 300);
});

test('WAL: store: a spare is ready before the first segment is full, and a nearly idle log creates none', () => {
	const medium = new WalMedium();
	const log = medium.open();
	appendMany(log, 1);
	migrateAll(log);
	assert.equal(medium.disk.list().length, 1);
	appendMany(log, 2);
	migrateAll(log);
	assert.equal(medium.disk.list().length, 3);
});

test('WAL: store: it reopens and continues after a clean shutdown', () => {
	const medium = new WalMedium();
	const first = medium.open();
	appendMany(first, 12);
	first.close();
	const again = medium.open();
	appendMany(again, 12);
	assert.equal(readAll(medium.open()).length, 24);
});

test('WAL: store: a log that predates the WAL gets an empty one', () => {
	const engine = newLogEngine();
	openLog(engine).append([batch({ first: 1, terms: [1, 1, 2], vote: 3, commit: 1, mark: point(9, 2) })]);
	const expected = openLog(engine).contents();
	const medium = new WalMedium({}, { engine, disk: new WalDisk() });
	const log = medium.open();
	assert.deepEqual(log.contents(), expected);
	log.append([batch({ truncateFrom: 3, first: 3, terms: [3], commit: 2, label: 'new ' })]);
	assert.deepEqual(readAll(medium.open()), ['1@1', '2@1', 'new 3@3']);
});

test('WAL: store: migration detects a corrupt byte in a full segment, and leaves the engine unchanged', () => {
	const medium = new WalMedium();
	const log = medium.open();
	appendMany(log, 20);
	const { bytes } = medium.disk.segment(1);
	bytes[40] = (bytes[40] as number) ^ 1;
	assert.throws(() => log.sweep(100), { reason: 'log_damaged', message: /WAL segment 1, offset 0: record 1 does not read back/ });
	assert.equal(new EngineLogStore(medium.engine.fork(), crc32).contents().last, 0);
});

test('WAL: store: a corrupt entry is detected when it is read', () => {
	const medium = new WalMedium();
	const log = medium.open();
	appendMany(log, 1);
	const { bytes } = medium.disk.segment(1);
	bytes[90] = (bytes[90] as number) ^ 1;
	assert.throws(() => log.read(1 as Index, 2 as Index, BYTES_MAX), { reason: 'log_damaged', message: /entry 1/ });
});

/** A log with one full, unmigrated segment. Its last entry is not known to be committed. */
function withFullSegment(): { readonly medium: WalMedium; readonly log: WalLogStore; readonly inFirst: number } {
	const medium = new WalMedium({ fullSegmentsLeft: 1 });
	const log = medium.open();
	const before = medium.disk.segment(1).bytes.length;
	assert.equal(before, medium.options.firstSegmentBytes);
	let inFirst = 0;
	while (medium.disk.list().length === 1 || medium.disk.segment(2).bytes.every((byte) => byte === 0)) {
		inFirst = log.contents().last;
		appendMany(log, 1);
		log.maybeMaintain();
	}
	appendMany(log, 3);
	return { medium, log, inFirst };
}

test('WAL: store: a full segment is not migrated until it is compacted or more segments are full', () => {
	const { medium, log } = withFullSegment();
	migrateAll(log);
	assert.equal(new EngineLogStore(medium.engine.fork(), crc32).contents().last, 0);
	appendMany(log, 60);
	migrateAll(log);
	assert.ok(new EngineLogStore(medium.engine.fork(), crc32).contents().last > 0);
});

test('WAL: store: no append waits for a migration, even if nothing is ever compacted', () => {
	const medium = new WalMedium({ fullSegmentsLeft: WAL_FULL_SEGMENTS_LEFT });
	const log = medium.open();
	for (let i = 0; i < 200; i++) {
		const writes = medium.engine.writes;
		appendMany(log, 1);
		assert.equal(medium.engine.writes, writes);
		log.maybeMaintain();
	}
	assert.ok(medium.engine.writes > 10);
});

test('WAL: store: a compacted full segment is never reread, and a kill at any write leaves the same log', () => {
	const { medium, log, inFirst } = withFullSegment();
	const { bytes } = medium.disk.segment(1);
	bytes[40] = (bytes[40] as number) ^ 1;
	log.compact((inFirst - 1) as Index);
	const expected = [readAll(log), log.contents()];
	const images: WalMedium[] = [];
	medium.before = () => images.push(medium.fork());
	migrateAll(log);
	assert.equal(new EngineLogStore(medium.engine.fork(), crc32).contents().last, inFirst);
	// Before the engine's write, the segment is still needed, so its corruption is fatal.
	images.shift();
	for (const image of [...images, medium.fork()]) {
		const found = image.open();
		assert.deepEqual([readAll(found), found.contents()], expected);
	}
});

test('WAL: store: a compacted segment is not reread even if it ended with four uncommitted 1 MiB values', () => {
	const medium = new WalMedium({ fullSegmentsLeft: WAL_FULL_SEGMENTS_LEFT });
	const log = medium.open();
	appendMany(log, 3);
	log.append([batch({ first: 4, terms: [2, 2, 2, 2], commit: 3, label: '.'.repeat(2 ** 20) })]);
	appendMany(log, 1, 10_000);
	const { bytes } = medium.disk.segment(2);
	assert.ok(bytes.length > 4 * 2 ** 20);
	bytes[100] = (bytes[100] as number) ^ 1;
	log.compact(7 as Index);
	migrateAll(log);
	assert.equal(new EngineLogStore(medium.engine.fork(), crc32).contents().last, 7);
});

/** Appends values of 256 KiB to segments of 8 MiB, with no maintenance in between. Returns the most fsyncs that one append waited for. */
function mostFsyncsOfAppend(values: number): number {
	const medium = new WalMedium({ segmentBytes: 8 * 2 ** 20 });
	const log = medium.open();
	const fsyncs = new Array<number>(values).fill(0);
	for (let i = 0; i < values; i++) {
		// Each fill ends with an fsync, and so does each transaction of the engine.
		medium.before = () => fsyncs[i]++;
		medium.disk.before = (change) => change !== 'write' && fsyncs[i]++;
		appendMany(log, 1, 2 ** 18);
	}
	return Math.max(...fsyncs);
}

test('WAL: store: an append that waits for a new segment waits for one more fsync', () => {
	assert.equal(mostFsyncsOfAppend(1), 2);
});

test('WAL: store: an append that waits for the migration of a segment waits for one more transaction', () => {
	assert.equal(mostFsyncsOfAppend(128), 2);
});
