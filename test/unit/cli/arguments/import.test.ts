import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readImportArguments } from '../../../../src/cli/arguments/import.ts';

test('cli: import: a raised revision and its compaction are asked for together', () => {
	const both = readImportArguments(['a.db', '--bump-revision', '1000', '--mark-compacted']);
	assert.deepEqual(both.kind === 'import' && [both.file, both.bumpRevision], ['a.db', 1_000]);
	for (const words of [['--bump-revision=1000'], ['--mark-compacted']]) {
		const alone = readImportArguments(['a.db', ...words]);
		assert.ok(alone.kind === 'error' && alone.line.includes('--bump-revision (above 0) and --mark-compacted'), JSON.stringify(alone));
	}
});

test('cli: import: a revision can be raised by a whole number only', () => {
	const wrong = readImportArguments(['a.db', '--bump-revision=-1', '--mark-compacted']);
	assert.ok(wrong.kind === 'error' && wrong.line.includes('--bump-revision=-1: must be a whole number'), JSON.stringify(wrong));
});

test('cli: import: help says that users and roles come along', () => {
	const help = readImportArguments(['--help']);
	assert.ok(help.kind === 'help' && help.text.includes('users and roles, with authentication on if it was on'));
});

test('cli: import: flags with a digit in their name are flags, not files', () => {
	const bucket = ['--backup-target', 's3://bucket/a', '--backup-s3-endpoint', 'http://127.0.0.1:9000', '--backup-s3-region=us-east-1'];
	const read = readImportArguments(['latest', ...bucket]);
	assert.deepEqual(read.kind === 'import' && [read.file, read.config.backups?.s3Region], ['latest', 'us-east-1']);
});
