import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diffLines } from '../../../../src/status/line-diff.ts';

test('line diff: a replaced line is removed before its successor is added', () => {
	const lines = diffLines('a\nb\nc\n', 'a\nx\nc\n').map(({ kind, text }) => `${kind} ${text}`);
	assert.deepEqual(lines, ['same a', 'removed b', 'added x', 'same c', 'same ']);
});

test('line diff: texts that take too long to compare are still shown whole', () => {
	const textOf = (period: number): string => Array.from({ length: 50_000 }, (_, i) => i % period).join('\n');
	const [before, after] = [textOf(101), textOf(2)];
	const lines = diffLines(before, after);
	const without = (omitted: string): string => lines.flatMap(({ kind, text }) => (kind === omitted ? [] : [text])).join('\n');
	assert.deepEqual([without('added'), without('removed')], [before, after]);
});
