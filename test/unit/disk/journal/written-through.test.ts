/** Large records, which another thread writes and flushes. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import type { Index } from '../../../../src/base/brand.ts';
import type { JournalSystem } from '../../../../src/disk/journal/files.ts';
import { openJournaledLog } from '../../../../src/disk/journal/journaled-log.ts';
import { overlay } from '../../../../src/disk/journal/written-through.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { batch, texts } from '../../../support/log-fixtures.ts';

const LABEL = '.'.repeat(100_000);
const LARGE = batch({ first: 2, terms: [1, 1], label: LABEL });
const ALL = ['1@1', `${LABEL}2@1`, `${LABEL}3@1`];

/** A log with a small entry and two large ones, whose write has not begun. */
function withWriteAhead() {
	const directory = makeTempDirectory('written-through');
	const writes: Parameters<JournalSystem['writev']>[] = [];
	const system: JournalSystem = { ...fs, writev: (...write) => writes.push(write) };
	const log = openJournaledLog(directory, 7, { run: (work) => work() }, system);
	log.append([batch({ first: 1, terms: [1] })]);
	const said: string[] = [];
	log.append([LARGE], { done: () => said.push('durable'), always: false });
	assert.equal(writes.length, 1);
	const [[descriptor, parts, at, end]] = writes;
	return { directory, log, said, descriptor, end, write: () => fs.writevSync(descriptor, parts, at) };
}

const readAll = (log) => texts(log.read(1 as Index, 4 as Index, 2 ** 20));

test('journal files: written through: entries are read back before their write has begun, and are not called durable', () => {
	const { log, said } = withWriteAhead();
	assert.deepEqual([readAll(log), said], [ALL, []]);
});

test('journal files: written through: entries that are called durable are there after opening again', () => {
	const { directory, log, said, write, end } = withWriteAhead();
	end(null, write());
	log.close();
	const again = openJournaledLog(directory, 7);
	assert.deepEqual([said, readAll(again)], [['durable'], ALL]);
	again.close();
});

test('journal files: written through: the kernel is told to flush what is written', () => {
	const { descriptor } = withWriteAhead();
	const [, flags] = /flags:\s*(\d+)/.exec(fs.readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'));
	assert.equal(Number.parseInt(flags, 8) & fs.constants.O_DSYNC, fs.constants.O_DSYNC);
});

for (const [code, reason] of [
	['EIO', 'disk_failed'],
	['ENOSPC', 'disk_full'],
]) {
	test(`journal files: written through: ${code} is ${reason}, and nothing is called durable`, () => {
		const { said, end } = withWriteAhead();
		assert.throws(() => end(Object.assign(new Error('the disk says so'), { code }), 0), { reason, message: /journal: writing segment 1 / });
		assert.deepEqual(said, []);
	});
}

test('journal files: written through: a short write is a failure', () => {
	const { write, end } = withWriteAhead();
	assert.throws(() => end(null, write() - 1), { reason: 'disk_failed', message: /only \d+ of \d+ bytes were written/ });
});

test('journal files: written through: a read has the bytes of the record wherever the two meet', () => {
	const record = { id: 1, at: 3, parts: [Uint8Array.of(1, 2), Uint8Array.of(3, 4, 5), Uint8Array.of(6)] };
	const file = [0, 0, 0, 1, 2, 3, 4, 5, 6, 0, 0];
	for (let lo = 0; lo < file.length; lo++) {
		for (let hi = lo; hi <= file.length; hi++) {
			const into = new Uint8Array(hi - lo);
			overlay(record, lo, into);
			assert.deepEqual([...into], file.slice(lo, hi), `[${lo}, ${hi})`);
		}
	}
});
