import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableOf } from '../../../../src/base/arguments/flag.ts';
import { type FlagStyle, parseArguments } from '../../../../src/base/arguments/parse.ts';
import { parseBoolean, parseSignedDuration, parseWholeNumber } from '../../../../src/base/arguments/scalars.ts';

const TABLE = tableOf([
	{ name: 's3-url', short: 'u', type: 'string', help: '' },
	{ name: 'yes', short: 'y', type: 'bool', help: '' },
]);

function parsed(style: FlagStyle, line: string): string {
	const { flags, args, problem } = parseArguments(line.split(' '), style, TABLE);
	return problem?.kind ?? [...flags.map(({ row, text }) => `${row.name}:${text}`), ...args].join(' ');
}

test('arguments: both styles read long flags, values and positional arguments alike', () => {
	for (const style of ['go', 'pflag'] as const) {
		for (const [line, expected] of [
			['a --s3-url x b', 's3-url:x a b'],
			['--s3-url=x=y', 's3-url:x=y'],
			['--s3-url= a', 's3-url: a'],
			['--s3-url --yes', 's3-url:--yes'],
			['--yes false', 'yes:true false'],
			['--yes=false -', 'yes:false -'],
			['-y -u x', 'yes:true s3-url:x'],
			['a -- --yes', 'a --yes'],
			['--s3-url', 'missing_value'],
			['--s4', 'unknown_flag'],
			['---yes', 'bad_syntax'],
			['--=x', 'bad_syntax'],
		] as const) {
			assert.equal(parsed(style, line), expected, `${style}: ${line}`);
		}
	}
});

test("arguments: one dash starts a long name in Go's style, and short flags in pflag's", () => {
	assert.deepEqual([parsed('go', '-s3-url x'), parsed('go', '-yux')], ['s3-url:x', 'unknown_flag']);
	assert.deepEqual([parsed('pflag', '-s3-url x'), parsed('pflag', '-yux')], ['unknown_flag', 'yes:true s3-url:x']);
});

test("arguments: values are parsed in Go's notation", () => {
	assert.deepEqual(['+16', '0x10', '0X_10', '0o20', '0b1_0000', '1_6', ' 16 '].map(parseWholeNumber), Array(7).fill(16n));
	assert.deepEqual(['', '1.5', '1e3', '_1', '1__0', '0x', '--1'].map(parseWholeNumber), Array(7).fill(null));
	assert.deepEqual(['+1.5s', '-1m', '1000\u03bcs', '1000\u00b5s', '-0', '5'].map(parseSignedDuration), [1500, -60_000, 1, 1, 0, null]);
	assert.deepEqual(['T', 'Yes', '0', 'OFF', ''].map(parseBoolean), [true, true, false, false, null]);
});
