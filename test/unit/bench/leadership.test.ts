/** The evaluation of the leadership cases must detect each violation that it is meant to detect. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atMost, audit, type Operation, pauses, writeP50, wrongWatchers } from '../../../bench/leadership/evaluate.ts';

function put(value: string, sent: number, more: Partial<Operation> = {}): Operation {
	return { kind: 'put', endpoint: 'a', key: 0, value, sent, done: sent + 1, error: '', ...more };
}

function get(value: string, sent: number): Operation {
	return put(value, sent, { kind: 'get' });
}

function failures(operations: readonly Operation[], applied: readonly string[]): readonly string[] {
	return audit({ operations, applied, watched: [] }).verdicts.flatMap(({ text, isMet }) => (isMet ? [] : [text.replace(/:.*/, '')]));
}

const FAILED = { error: 'timed out' };

test('bench: leadership: a failed put may be applied late or never', () => {
	assert.deepEqual(failures([put('1', 0, FAILED), put('2', 10), put('3', 12, FAILED), get('2', 20), get('1', 30)], ['2', '1']), []);
});

test('bench: leadership: a repeated write, a lost write, a stale read and an empty run each fail the audit', () => {
	const puts = [put('1', 0), put('2', 10)];
	assert.deepEqual(failures(puts, ['1', '1', '2']), ['writes applied twice']);
	assert.deepEqual(failures(puts, ['2']), ['acknowledged writes missing from the store']);
	assert.deepEqual(failures([...puts, get('1', 20)], ['1', '2']), ['keys whose history did not pass the linearizability checker']);
	assert.deepEqual(failures([], []), ['acknowledged writes']);
});

test('bench: leadership: only an acknowledged put ends a pause, even if it comes after the span', () => {
	const operations = [put('1', 0), put('2', 900), put('3', 1_000, FAILED), get('2', 1_100), put('4', 1_400), put('5', 5_000)];
	const spans = [
		{ lo: 950, hi: 1_200 },
		{ lo: 6_000, hi: 7_000 },
	];
	assert.deepEqual(pauses(operations, spans), [500, Number.POSITIVE_INFINITY]);
});

test('bench: leadership: a span with mostly failed puts, or with no puts, meets no bound', () => {
	const operations = [put('1', 0), put('2', 10, FAILED), put('3', 20, FAILED)];
	const isMet = (lo: number, hi: number): boolean => atMost('p50', writeP50(operations, { lo, hi }), 1).isMet;
	assert.deepEqual([isMet(0, 10), isMet(0, 30), isMet(30, 40)], [true, false, false]);
});

test('bench: leadership: a watcher must receive the whole history in order', () => {
	assert.equal(wrongWatchers({ operations: [], applied: ['1', '2'], watched: [['1', '2'], ['1'], ['2', '1'], ['1', '2', '2']] }), 3);
});
