/**
 * A child process that opens a log with small WAL segments, verifies every entry, and prints "ready" with the last index. It then appends forever,
 * with truncations, compactions and segment migrations in between, and prints the durable commit index after each append.
 * Usage: wal-kill.ts DIRECTORY SEED.
 */
import { mkdirSync, writeSync } from 'node:fs';
import path from 'node:path';
import { crc32 } from 'node:zlib';
import { assert } from '../../src/base/assert.ts';
import type { Index } from '../../src/base/brand.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { openLmdbEngine } from '../../src/storage/lmdb/engine.ts';
import { EngineLogStore } from '../../src/storage/wal/engine-log-store.ts';
import { WalFiles } from '../../src/storage/wal/files/files.ts';
import { LOG_TREE_NAMES } from '../../src/storage/wal/layout.ts';
import { WalLogStore } from '../../src/storage/wal/segments/wal-log-store.ts';
import { batch, texts } from '../support/storage/log-fixtures.ts';

const KEPT = 400;
const directory = process.argv[2] ?? '';
const random = new SeededRandom(Number(process.argv[3] ?? 1));
mkdirSync(directory, { recursive: true });
const engine = openLmdbEngine({ path: path.join(directory, 'log'), trees: LOG_TREE_NAMES, mode: 'synced', mapBytes: 2 ** 28 });
const options = {
	salt: 99,
	firstSegmentBytes: 2 ** 16,
	segmentBytes: 2 ** 17,
	prepareAtBytes: 2 ** 14,
	recordBytesMax: 2 ** 15,
	sliceAtEntries: 20,
	sliceAtBytes: 2 ** 12,
	fullSegmentsLeft: 1,
};
const log = new WalLogStore(options, {
	files: new WalFiles(path.join(directory, 'journal')),
	engineLog: new EngineLogStore(engine, crc32),
	checksum: crc32,
});

const found = log.contents();
const from = (found.before.index + 1) as Index;
for (const [i, text] of texts(log.read(from, (found.last + 1) as Index, 2 ** 30)).entries()) {
	assert(
		text.startsWith('.'.repeat(40)) && text.replaceAll('.', '').startsWith(`${from + i}@`),
		() => `entry ${from + i} has unexpected content: ${text}`,
	);
}
writeSync(1, `ready ${found.last}\n`);

let term = found.hardState.term + 1;
for (;;) {
	const { last, before, hardState } = log.contents();
	const back = random.below(10) === 0 ? random.below(last - hardState.commit + 1) : 0;
	term += back > 0 ? 1 : 0;
	const first = last - back + 1;
	const terms = new Array<number>(1 + random.below(20)).fill(term);
	const truncate = back > 0 ? { truncateFrom: first } : {};
	// The last few entries stay uncommitted, so that some can be truncated.
	log.append([batch({ ...truncate, first, terms, label: '.'.repeat(40 + random.below(400)), commit: Math.max(hardState.commit, first - 5, 0) })]);
	writeSync(1, `${log.contents().hardState.commit}\n`);
	log.maybeMaintain();
	if (last - before.index > KEPT && random.below(10) === 0) {
		log.compact((hardState.commit - 10) as Index);
	}
}
