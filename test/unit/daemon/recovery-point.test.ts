import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRecoveryPoint } from '../../../src/daemon/restore/arguments.ts';

const read = (flags: Readonly<Record<string, string>>) => readRecoveryPoint(new Map(Object.entries(flags)));

test('cli: recovery point: a time with a zone is accepted in the common formats', () => {
	const time = Date.parse('2026-12-24T03:00:04Z');
	for (const text of ['2026-12-24T03:00:04Z', '2026-12-24 03:00:04 Z', '2026-12-24T04:00:04+01:00', '2026-12-24T03:00:04.000z']) {
		assert.deepEqual(read({ at: text }), { kind: 'time', time }, text);
	}
});

test('cli: recovery point: a time without a zone is ambiguous, and is rejected', () => {
	for (const text of ['2026-12-24T03:00:04', '03:00', 'yesterday', '2026-13-24T03:00:04Z', '']) {
		assert.equal(read({ at: text }), `--at=${text}: must be a timestamp with a time zone, such as 2026-12-24T03:00:00Z`);
	}
});

test('cli: recovery point: a revision is a positive integer', () => {
	assert.deepEqual(read({ 'at-revision': '17' }), { kind: 'revision', revision: 17 });
	assert.equal(read({ 'at-revision': '0' }), '--at-revision=0: must be a positive integer');
});

test('cli: recovery point: at most one of the flags is given', () => {
	assert.equal(read({ at: '2026-12-24T03:00:04Z', 'at-revision': '1' }), '--at and --at-revision are mutually exclusive');
	assert.equal(read({}), null);
});
