/** Tests tailing a WAL while it is being written, using tiny segments. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index } from '../../../../../src/base/brand.ts';
import { CommittedEntries } from '../../../../../src/services/backups/pitr/committed-entries.ts';
import { LiveWal } from '../../../../../src/services/backups/pitr/live-wal.ts';
import { disableFsync } from '../../../../../src/storage/fs/fsync.ts';
import { WalFiles } from '../../../../../src/storage/wal/files/files.ts';
import { WalLogStore } from '../../../../../src/storage/wal/segments/wal-log-store.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../../support/cleanup.ts';
import { batch, openLmdbLog, point, texts } from '../../../../support/storage/log-fixtures.ts';

disableFsync();
const directory = makeTempDirectory('live-journal');
after(() => removeTempDirectory(directory));

const BYTES_MAX = 2 ** 20;
const ALL = Number.POSITIVE_INFINITY;
let logs = 0;

function openLog(): { readonly log: WalLogStore; readonly wal: LiveWal } {
	logs++;
	const dataDirectory = path.join(directory, String(logs));
	const engineLog = openLmdbLog(path.join(dataDirectory, 'log'));
	const options = {
		salt: 7,
		firstSegmentBytes: 8_192,
		segmentBytes: 8_192,
		prepareAtBytes: 0,
		recordBytesMax: 4_096,
		sliceAtEntries: 1,
		sliceAtBytes: 1,
		fullSegmentsLeft: 1,
	};
	const files = new WalFiles(path.join(dataDirectory, 'journal'));
	const log = new WalLogStore(options, { files, engineLog, checksum: crc32 });
	return { log, wal: new LiveWal(dataDirectory) };
}

/** Appends one record per entry, so that segments fill up. */
function append(log: WalLogStore, first: number, last: number): void {
	for (let index = first; index <= last; index++) {
		log.append([batch({ first: index, terms: [1], commit: index })]);
		log.sweep(100);
	}
}

const textOf = (taken: ReturnType<CommittedEntries['take']>): readonly string[] | null => taken && texts(taken);

test('pitr: live wal: entries are read as they are written, across several segments', () => {
	const { log, wal } = openLog();
	const entries = new CommittedEntries(wal.from(1 as Index), 1 as Index);
	const read: string[] = [];
	for (let first = 1; first < 500; first += 50) {
		append(log, first, first + 49);
		read.push(...(textOf(entries.take(ALL, BYTES_MAX)) ?? ['lost']));
	}
	assert.deepEqual(
		read,
		Array.from({ length: 500 }, (_, i) => `${i + 1}@1`),
	);
});

test('pitr: live wal: a reader that starts later finds the segment with its entry', () => {
	const { log, wal } = openLog();
	append(log, 1, 150);
	const entries = new CommittedEntries(wal.from(140 as Index), 140 as Index);
	assert.equal(textOf(entries.take(ALL, BYTES_MAX))?.[0], '140@1');
});

test('pitr: live wal: a reader that is too slow gets null for the lost entries', () => {
	const { log, wal } = openLog();
	append(log, 1, 10);
	const entries = new CommittedEntries(wal.from(1 as Index), 1 as Index);
	entries.take(ALL, BYTES_MAX);
	append(log, 11, 1_000);
	assert.equal(entries.take(ALL, BYTES_MAX), null);
});

test('pitr: live wal: an uncommitted entry is held back, and replaced if the log overwrites it', () => {
	const { log, wal } = openLog();
	const entries = new CommittedEntries(wal.from(1 as Index), 1 as Index);
	log.append([batch({ first: 1, terms: [1, 1], commit: 1 })]);
	assert.deepEqual(textOf(entries.take(0, BYTES_MAX)), ['1@1']);
	log.append([batch({ first: 2, truncateFrom: 2, terms: [2], commit: 1 })]);
	assert.deepEqual(textOf(entries.take(1, BYTES_MAX)), []);
	assert.deepEqual(textOf(entries.take(2, BYTES_MAX)), ['2@2']);
});

test('pitr: live wal: the applied index of an installed snapshot does not commit the stale entries that the snapshot replaces', () => {
	const { log, wal } = openLog();
	const entries = new CommittedEntries(wal.from(1 as Index), 1 as Index);
	log.append([batch({ first: 1, terms: [1, 1, 1], commit: 1 })]);
	log.append([batch({ term: 2, commit: 1, mark: point(9, 2) })]);
	assert.deepEqual(textOf(entries.take(9, BYTES_MAX)), ['1@1']);
	log.append([batch({ term: 2, commit: 9, resetTo: point(9, 2) })]);
	assert.equal(entries.take(9, BYTES_MAX), null);
});

test('pitr: live wal: the applied index commits entries again after a snapshot install has failed', () => {
	const { log, wal } = openLog();
	const entries = new CommittedEntries(wal.from(1 as Index), 1 as Index);
	log.append([batch({ first: 1, terms: [1, 1], commit: 1, mark: point(9, 1) })]);
	log.append([batch({ commit: 1, mark: point(0, 0) })]);
	assert.deepEqual(textOf(entries.take(2, BYTES_MAX)), ['1@1', '2@1']);
});
