import { deepEqual, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { parseCases } from '../../../bench/cases/case-sets.ts';
import { AGAINST, integer, parseOptions, someOf, toggle } from '../../../bench/harness/options.ts';

const TABLE = { valueBytes: integer(256, 8, ''), kills: integer(null, 1, ''), cases: someOf(['a', 'b', 'c']), against: AGAINST, noBuild: toggle('') };
const parse = (...args: string[]) => parseOptions('', TABLE, args);

test('bench: options: an option that is not given has its default, or null', () => {
	deepEqual(parse(), { valueBytes: 256, kills: null, cases: ['a', 'b', 'c'], against: [], noBuild: false });
});

test('bench: options: the last value applies, and cases keep the order of their table', () => {
	const options = parse('--value-bytes=8', '--value-bytes', '9', '--cases=c,a', '--against=etcd', '--no-build');
	deepEqual(options, { valueBytes: 9, kills: null, cases: ['a', 'c'], against: ['etcd'], noBuild: true });
});

test('bench: options: an error names the flag, the rule and the value', () => {
	throws(() => parse('--value-bytes=7'), /--value-bytes must be a whole number of at least 8, got 7/);
	throws(() => parse('--kills=1.5'), /--kills must be a whole number of at least 1, got 1\.5/);
	throws(() => parse('--cases=d'), /--cases must be one of a, b, c, got d/);
	throws(() => parse('sutie'), /Unexpected argument 'sutie'/);
});

test('bench: options: a benchmark that cannot measure a running cluster points to quorate bench', () => {
	throws(() => parse('--target', 'https://127.0.0.1:2379'), /has no --target.*quorate bench/);
});

test('bench: load: cases are selected by their names, within one set', () => {
	deepEqual(parseCases(['snapshot', 'count', '--runs=1']), parseCases(['jobs', '--jobs=count,snapshot', '--runs=1']));
	throws(() => parseCases(['count', 'starts']), /starts is not one of the cases of jobs/);
});
