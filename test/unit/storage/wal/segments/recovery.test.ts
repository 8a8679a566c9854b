/** WAL recovery after torn, truncated, lost or modified bytes. Real crashes are tested in test/crash. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index } from '../../../../../src/base/brand.ts';
import type { LogStore } from '../../../../../src/storage/wal/log-store.ts';
import { RECORD_HEADER_BYTES, RECORD_KIND, readHeader, sealRecord, spanOf } from '../../../../../src/storage/wal/segments/record.ts';
import { importWithBug } from '../../../../crash/planted.ts';
import { batch, texts } from '../../../../support/storage/log-fixtures.ts';
import type * as Media from '../../../../support/storage/log-media.ts';
import { SMALL_WAL, WalMedium } from '../../../../support/storage/log-media.ts';

function describe(log: LogStore): string {
	const contents = log.contents();
	return JSON.stringify([contents, texts(log.read((contents.before.index + 1) as Index, (contents.last + 1) as Index, 2 ** 20))]);
}

/** Appends one entry at a time (12 by default), across several segments. Then runs `slices` maintenance slices. */
function written(
	options: { readonly appends?: number; readonly slices?: number; readonly isClosed?: boolean; readonly label?: string } = {},
): WalMedium {
	const medium = new WalMedium();
	const log = medium.open();
	for (let index = 1; index <= (options.appends ?? 12); index++) {
		log.append([batch({ first: index, terms: [1], commit: index - 1, label: `${options.label ?? ''}${'.'.repeat(100)}` })]);
	}
	for (let slice = 0; slice < (options.slices ?? 0); slice++) {
		log.sweep(2);
	}
	if (options.isClosed === true) {
		log.close();
	}
	return medium;
}

/** Returns every record on the disk, including stale ones. */
function recordsOf(medium: WalMedium): { id: number; at: number; sequence: number; length: number }[] {
	return medium.disk.list().flatMap(({ id, bytes }) => {
		const found = [];
		const content = medium.disk.segment(id).bytes;
		for (let at = 0; at < bytes;) {
			const header = readHeader(content, at, SMALL_WAL.salt, crc32);
			if (header !== null) {
				found.push({ id, at, sequence: header.sequence, length: header.length });
			}
			at += header === null ? 64 : spanOf(header.length);
		}
		return found;
	});
}

function recordNumber(medium: WalMedium, sequence: number): { id: number; at: number; length: number } {
	const found = recordsOf(medium).find((record) => record.sequence === sequence);
	assert.ok(found !== undefined, `record ${sequence}`);
	return found;
}

function corrupt(medium: WalMedium, { id, at }: { readonly id: number; readonly at: number }, offset = 40): void {
	const { bytes } = medium.disk.segment(id);
	bytes[at + offset] = (bytes[at + offset] as number) ^ 1;
}

for (const slices of [0, 3, 40]) {
	test(`WAL: recovery: after a clean shutdown, any flipped byte is detected or harmless, with ${slices} slices migrated`, () => {
		const medium = written({ slices, isClosed: true });
		const expected = describe(medium.fork().open());
		let noticed = 0;
		for (const { id, bytes } of medium.disk.list()) {
			for (let at = 0; at < bytes; at++) {
				const damaged = medium.fork();
				corrupt(damaged, { id, at }, 0);
				try {
					assert.equal(describe(damaged.open()), expected, `segment ${id}, offset ${at}`);
				} catch (error) {
					assert.equal((error as { reason?: string }).reason, 'log_damaged', `segment ${id}, offset ${at}: ${error}`);
					noticed++;
				}
			}
		}
		assert.ok(noticed > 200, `${noticed} bytes`);
	});
}

test('WAL: recovery: a corrupt header or body followed by an intact record is fatal, and the error has the location', () => {
	for (const offset of [0, 4, 10, 16, 20, 24, 28, 40]) {
		const medium = written({ appends: 4 });
		corrupt(medium, recordNumber(medium, 3), offset);
		assert.throws(() => medium.open(), {
			reason: 'log_damaged',
			message: /WAL segment 1, offset \d+: record 3 is corrupt, but the later record 4 at offset \d+ is intact/,
		});
	}
});

test('WAL: recovery: a corrupt last record of a segment is fatal if the next segment continues', () => {
	const medium = written();
	const first = recordsOf(medium).filter(({ id }) => id === 1);
	corrupt(medium, first.at(-1) ?? { id: 0, at: 0 });
	assert.throws(() => medium.open(), { reason: 'log_damaged', message: /WAL segment 2, offset 0: record \d+ exists/ });
});

test('WAL: recovery: a corrupt first record of a segment is fatal if a later one is intact', () => {
	const medium = written();
	corrupt(medium, { id: 2, at: 0 });
	assert.throws(() => medium.open(), { reason: 'log_damaged', message: /WAL segment 2, offset \d+: record \d+ exists/ });
});

test('WAL: recovery: a torn last record is discarded and overwritten', () => {
	const medium = written({ appends: 4 });
	corrupt(medium, recordNumber(medium, 4));
	const log = medium.open();
	assert.equal(log.contents().last, 3);
	log.append([batch({ first: 4, terms: [1], commit: 3, label: 'again ' })]);
	assert.deepEqual(texts(medium.open().read(4 as Index, 5 as Index, 1)), ['again 4@1']);
});

test('WAL: recovery: after a clean shutdown, a torn last record is corruption', () => {
	const medium = written({ appends: 4, isClosed: true });
	corrupt(medium, recordNumber(medium, 4));
	assert.throws(() => medium.open(), { reason: 'log_damaged', message: /record 4 is corrupt, but the later record 5 at/ });
});

test('WAL: recovery: only the checksum chain detects a record from a different history', async () => {
	const medium = written({ appends: 4, label: 'one ' });
	const other = written({ appends: 4, label: 'two ' });
	const { id, at, length } = recordNumber(other, 3);
	const foreign = other.disk.segment(id).bytes.subarray(at, at + RECORD_HEADER_BYTES + length);
	medium.disk.segment(id).bytes.set(foreign, at);
	assert.throws(() => medium.open(), { reason: 'log_damaged', message: /record 3 must follow the record with checksum/ });
	const planted = await importWithBug<typeof Media>('test/support/storage/log-media.ts', 'no_chain');
	const unchained = new planted.WalMedium({}, { engine: medium.engine.fork(), disk: medium.disk });
	assert.match(texts(unchained.open().read(3 as Index, 4 as Index, 1))[0] ?? '', /^two /);
});

test('WAL: recovery: migrated records are no longer needed, but the next one is', () => {
	const medium = written({ slices: 3 });
	const mark = medium.open().contents();
	const migrated = recordNumber(medium, 1);
	corrupt(medium, migrated);
	assert.deepEqual(medium.open().contents(), mark);
	for (const { id } of medium.disk.list()) {
		medium.disk.segment(id).bytes.fill(0);
	}
	assert.throws(() => medium.open(), { reason: 'log_damaged', message: /the WAL: record \d+ is missing/ });
});

test('WAL: recovery: a forged record in the payload of a torn one is ignored, unless it has the right salt', () => {
	for (const [salt, isTaken] of [
		[SMALL_WAL.salt + 1, false],
		[SMALL_WAL.salt, true],
	] as const) {
		const medium = written({ appends: 3 });
		// The payload starts 78 bytes into its record, so this aligns the forged record to 64 bytes.
		const payload = new Uint8Array(128 - 78 + RECORD_HEADER_BYTES);
		sealRecord(payload.subarray(128 - 78), { generation: 1, sequence: 5, previous: 0, kind: RECORD_KIND.closed }, salt, crc32);
		const one = batch({ first: 4, terms: [1], commit: 3 });
		medium.open().append([{ ...one, entries: { ...one.entries, payloads: [payload] } }]);
		corrupt(medium, recordNumber(medium, 4));
		if (isTaken) {
			assert.throws(() => medium.open(), /record 4 is corrupt, but the later record 5 at/);
		} else {
			assert.equal(medium.open().contents().last, 3);
		}
	}
});

test('WAL: recovery: missing segments are fatal', () => {
	const { engine } = written();
	assert.throws(() => new WalMedium({}, { engine: engine.fork(), disk: new WalMedium().disk }).open(), {
		reason: 'log_damaged',
		message: /all segments are missing/,
	});
});

test('WAL: recovery: records next to a log that never had a WAL are fatal', () => {
	const { disk } = written();
	const { engine } = new WalMedium();
	assert.throws(() => new WalMedium({}, { engine: engine.fork(), disk }).open(), {
		reason: 'log_damaged',
		message: /WAL segment 1: must be empty/,
	});
});
