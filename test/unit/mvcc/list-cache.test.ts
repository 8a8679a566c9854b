import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReadView } from '../../../src/base/engine.ts';
import { TREE } from '../../../src/base/store-trees.ts';
import { KeyCounts } from '../../../src/mvcc/key-counts.ts';
import { ListCache } from '../../../src/mvcc/list-cache.ts';
import { ListReading } from '../../../src/mvcc/list-reading.ts';
import type { RangeOperation } from '../../../src/mvcc/operations.ts';
import { ALL_KEYS } from './all-keys.ts';
import { Subject } from './subject.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const ALL: RangeOperation = { ...ALL_KEYS, key: bytes('k'), rangeEnd: bytes('l') };
const KEYS = 2_000;

function put(subject: Subject, key: string, value: string): void {
	subject.raw({ kind: 'put', key: bytes(key), value: bytes(value), lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false });
}

function filled(valueBytes = 10): Subject {
	const subject = new Subject();
	for (let i = 0; i < KEYS; i++) {
		put(subject, `k${10_000 + i}`, 'v'.repeat(valueBytes));
	}
	return subject;
}

/** How many keys there are, and how many records were looked up for it. */
function list(subject: Subject, cache: ListCache): { readonly count: number; readonly reads: number; readonly pages: number; readonly text: string } {
	const places = { latest: subject.latest, counts: new KeyCounts(), cache };
	const reading = new ListReading(ALL, subject.state().revision, places);
	let reads = 0;
	const counting = (view: ReadView): ReadView => ({
		get: (tree, key) => {
			reads += tree === TREE.history ? 1 : 0;
			return view.get(tree, key);
		},
		scanBack: (tree, lo, hi, visit) => view.scanBack(tree, lo, hi, visit),
		scan: (tree, lo, hi, visit) => view.scan(tree, lo, hi, visit),
	});
	const parts: Uint8Array[] = [];
	const taker = { take: (kv: Uint8Array) => void parts.push(kv), takeFramed: (framed: Uint8Array) => void parts.push(framed) };
	let pages = 1;
	while (!subject.engine.read((view) => reading.step(counting(view), 2_000, taker))) {
		pages++;
	}
	return { count: reading.count, reads, pages, text: Buffer.concat(parts).toString('latin1') };
}

test('mvcc: list cache: a second list looks nothing up, and has what was written meanwhile', () => {
	const subject = filled();
	const cache = new ListCache(2 ** 20);
	assert.equal(list(subject, cache).reads, KEYS);
	put(subject, 'k10500', 'changed');
	put(subject, 'k105001', 'new');
	const { count, reads, text } = list(subject, cache);
	assert.deepEqual([count, reads], [KEYS + 1, 0]);
	assert.ok(text.includes('changed') && text.includes('new'));
});

test('mvcc: list cache: a long list catches up with many changes of other keys, in pages, before it looks anything up', () => {
	const subject = filled();
	const cache = new ListCache(2 ** 20);
	list(subject, cache);
	for (let i = 0; i < 500; i++) {
		put(subject, `other${i}`, 'v');
	}
	const { count, reads, pages } = list(subject, cache);
	assert.deepEqual([count, reads], [KEYS, 0]);
	assert.ok(pages >= 5, `${pages} pages`);
});

test('mvcc: list cache: what a compaction has taken from history is read anew', () => {
	const subject = filled();
	const cache = new ListCache(2 ** 20);
	list(subject, cache);
	subject.raw({ kind: 'delete_range', key: bytes('k10100'), rangeEnd: bytes('k10200'), prevKv: false });
	put(subject, 'k', 'v');
	subject.compact(subject.state().revision);
	while (subject.sweep(100)) {}
	assert.equal(list(subject, cache).count, KEYS - 99);
});

test('mvcc: list cache: it takes no more memory than it may', () => {
	const subject = filled(3_000);
	const cache = new ListCache(2 ** 22);
	for (let i = 0; i < 3; i++) {
		assert.equal(list(subject, cache).count, KEYS);
		assert.ok(cache.bytes > 2 ** 21 && cache.bytes <= 2 ** 22, `${cache.bytes} bytes`);
	}
});

test('mvcc: list cache: what nobody lists for a while is let go', () => {
	const cache = new ListCache(2 ** 20);
	list(filled(), cache);
	cache.age();
	assert.ok(cache.bytes > 0);
	cache.age();
	assert.equal(cache.bytes, 0);
});
