/** The WAL's background fsync of a large append: which operations wait for it, which do not, and what survives a crash. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index } from '../../../../../src/base/brand.ts';
import { EngineLogStore } from '../../../../../src/storage/wal/engine-log-store.ts';
import type { WalLogStore } from '../../../../../src/storage/wal/segments/wal-log-store.ts';
import { batch, texts } from '../../../../support/storage/log-fixtures.ts';
import { WalMedium } from '../../../../support/storage/log-media.ts';

const BYTES_MAX = 2 ** 20;
const IGNORED = (): void => {};

function large(first: number) {
	return batch({ first, terms: [1, 1, 1], commit: first - 1 });
}

function small(first: number) {
	return batch({ first, terms: [1], commit: first - 1 });
}

/** A log with a large append whose fsync is in progress, after `before` small appends. */
function start(before = 1) {
	const medium = new WalMedium();
	const log = medium.open();
	for (let i = 0; i < before; i++) {
		log.append([small(i + 1)]);
	}
	let done = 0;
	const isDurable = log.append([large(before + 1)], () => {
		done++;
	});
	return { medium, log, isDurable, done: () => done };
}

function readAll(log: WalLogStore): readonly string[] {
	const { before, last } = log.contents();
	return texts(log.read((before.index + 1) as Index, (last + 1) as Index, BYTES_MAX));
}

test('WAL: background fsync: a large append is written immediately, and its callback runs once, after the fsync', () => {
	const { medium, isDurable, done } = start();
	assert.deepEqual([isDurable, medium.disk.isDirty, done()], [false, true, 0]);
	medium.disk.completeFsync();
	assert.deepEqual([medium.disk.isDirty, done()], [false, 1]);
});

test('WAL: background fsync: without a callback, an append is durable on return', () => {
	const medium = new WalMedium();
	const log = medium.open();
	assert.equal(log.append([small(1), small(2)]), true);
	assert.equal(log.append([large(3)]), true);
	assert.deepEqual([medium.disk.isFsyncing, medium.disk.isDirty], [false, false]);
});

test('WAL: background fsync: all records of an append except the last are fsynced before the next is written', () => {
	const medium = new WalMedium({ recordBytesMax: 64 });
	const log = medium.open();
	const changes: string[] = [];
	medium.disk.before = (change) => changes.push(change);
	assert.equal(log.append([large(1), large(4), small(7)], IGNORED), false);
	assert.deepEqual(changes, ['write', 'flush', 'write', 'flush', 'write']);
	medium.disk.completeFsync();
	assert.deepEqual(changes.slice(5), ['flush']);
});

test('WAL: background fsync: no record is written while it is in progress', () => {
	for (const write of [
		(log: WalLogStore) => log.append([small(6)]),
		(log: WalLogStore) => log.compact(1 as Index),
		(log: WalLogStore) => log.close(),
	]) {
		const { medium, log } = start(2);
		const { writes } = medium.disk;
		assert.throws(() => write(log), /while the previous one is being fsynced/);
		assert.equal(medium.disk.writes, writes);
	}
});

test('WAL: background fsync: written entries can be read before the fsync', () => {
	const { log } = start(1);
	assert.deepEqual(readAll(log), ['1@1', '2@1', '3@1', '4@1']);
});

/** Returns the medium after a power loss that drops everything not yet fsynced. */
function afterPowerLoss({ engine, disk, options }: WalMedium): WalMedium {
	const found = disk.afterKill();
	for (const { id } of found.list()) {
		found.segment(id).bytes.set(found.segment(id).durable);
	}
	return new WalMedium(options, { engine: engine.fork(), disk: found });
}

test('WAL: background fsync: migration and preallocation continue meanwhile, and rely only on fsynced data', () => {
	let backgroundCount = 0;
	let migrated = 0;
	for (let before = 1; before <= 60; before++) {
		const { medium, log, isDurable } = start(before);
		const expected = readAll(log);
		log.maybeMaintain();
		while (log.sweep(100)) {}
		assert.deepEqual(readAll(afterPowerLoss(medium).open()), isDurable ? expected : expected.slice(0, before), `${before} before`);
		backgroundCount += isDurable ? 0 : 1;
		migrated = Math.max(migrated, new EngineLogStore(medium.engine.fork(), crc32).contents().last);
	}
	assert.ok(backgroundCount > 40 && migrated > 30, `${backgroundCount} background fsyncs, ${migrated} entries migrated`);
});

test("WAL: background fsync: a segment's first record is fsynced inline, because the migration mark relies on it", () => {
	const { medium, isDurable } = start(0);
	assert.deepEqual([isDurable, medium.disk.isDirty], [true, false]);
});

test("WAL: background fsync: afterFsync waits for it, and runs after the append's callback", () => {
	const { medium, log, done } = start();
	const events: string[] = [];
	log.afterFsync(() => {
		events.push(`closed after ${done()}`);
		log.close();
	});
	assert.deepEqual(events, []);
	medium.disk.completeFsync();
	assert.deepEqual(events, ['closed after 1']);
	assert.equal(medium.open().contents().last, 4);
});

test('WAL: background fsync: afterFsync runs immediately if none is in progress', () => {
	const { medium, log } = start();
	medium.disk.completeFsync();
	let isDone = false;
	log.afterFsync(() => {
		isDone = true;
	});
	assert.equal(isDone, true);
});

test('WAL: background fsync: after a failure, the callback never runs and nothing is written', () => {
	const { medium, log, done } = start();
	medium.disk.before = () => {
		throw new Error('the disk failed');
	};
	assert.throws(() => medium.disk.completeFsync(), /the disk failed/);
	medium.disk.before = () => assert.fail('written');
	assert.throws(() => log.append([small(4)]));
	assert.equal(done(), 0);
});
