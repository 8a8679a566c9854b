import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command } from '../../../../src/admin/ctl/command.ts';
import { ROOT } from '../../../../src/admin/ctl/commands.ts';
import { findSubcommand, type ParseResult, parse } from '../../../../src/base/arguments/parse-command.ts';

const nameOf = (parsed: ParseResult): string => parsed.path.map(({ name }) => name).join(' ');

function parsed(...argv: readonly string[]): Extract<ParseResult, { readonly kind: 'run' | 'help' }> {
	const result = parse(ROOT, argv);
	assert.notEqual(result.kind, 'error', result.kind === 'error' ? result.problem : '');
	return result as Extract<ParseResult, { readonly kind: 'run' | 'help' }>;
}

test('ctl: parse: flags may appear anywhere, with the value separate, attached or after =', () => {
	for (const argv of [
		['-w', 'json', 'get', 'a', '--limit', '3'],
		['get', '--limit=3', '-wjson', 'a'],
		['get', 'a', '-w=json', '--limit=0x3'],
	]) {
		const { args, flags } = parsed(...argv);
		assert.deepEqual([args, flags.text('write-out'), flags.integer('limit')], [['a'], 'json', 3n]);
	}
});

test("ctl: parse: a flag's value is not mistaken for a command", () => {
	assert.equal(nameOf(parsed('--user', 'put', 'get', 'a')), 'quorate ctl get');
});

test('ctl: parse: arguments after -- are not flags', () => {
	const { args, argsBeforeDashes } = parsed('put', 'a', '--', '--prev-kv');
	assert.deepEqual([args, argsBeforeDashes], [['a', '--prev-kv'], 1]);
});

test('ctl: parse: a boolean flag accepts =false, and a repeated list flag accumulates', () => {
	const { flags } = parsed('get', 'a', '--prefix=false', '--endpoints=a:1,b:2', '--endpoints', 'c:3');
	assert.deepEqual([flags.isOn('prefix'), flags.texts('endpoints')], [false, ['a:1', 'b:2', 'c:3']]);
});

test('ctl: parse: names may be abbreviated, and extra commands do not make those of etcdctl ambiguous', () => {
	assert.equal(nameOf(parsed('en', 'st')), 'quorate ctl endpoint status');
	const commands: readonly Command[] = [
		{ name: 'txn', short: '', group: 'kv' },
		{ name: 'top', short: '', group: 'quorate' },
	];
	assert.equal(findSubcommand(commands, 't')?.name, 'txn');
});

test('ctl: parse: an error names the argument and the rule', () => {
	const problems = [
		['get', '--limit', 'x'],
		['get', '--limit'],
		['get', '--nothing'],
		['get', '-q'],
		['gte', 'a'],
	].map((argv) => {
		const result = parse(ROOT, argv);
		return result.kind === 'error' ? result.problem.split('\n')[0] : null;
	});
	assert.deepEqual(problems, [
		'invalid argument "x" for "--limit" flag: must be an integer',
		'flag needs an argument: --limit',
		'unknown flag: --nothing',
		"unknown shorthand flag: 'q' in -q",
		'unknown command "gte" for "quorate ctl"',
	]);
});
