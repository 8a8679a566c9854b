/** Flags and values that etcdctl and etcdutl accept. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROOT } from '../../../../src/admin/ctl/commands.ts';
import { channelOptions, readEnvironment } from '../../../../src/admin/ctl/global-flags.ts';
import type { FlagValues } from '../../../../src/base/arguments/flag-values.ts';
import { parse } from '../../../../src/base/arguments/parse-command.ts';

function flagsOf(...argv: readonly string[]): FlagValues {
	const parsed = parse(ROOT, argv);
	assert.ok(parsed.kind === 'run', JSON.stringify(argv));
	return parsed.flags;
}

function optionsOf(flags: FlagValues): ReturnType<typeof channelOptions> {
	return channelOptions(flags, { password: async () => '', endpoints: async () => [] });
}

test('ctl: endpoints: all list forms of etcdctl are accepted, in the flag and in the variable', async () => {
	for (const [text, expected] of [
		[':2379', ['127.0.0.1:2379']],
		['https://:2379', ['https://127.0.0.1:2379']],
		['a:1,', ['a:1']],
		[',a:1,, b:2', ['a:1', 'b:2']],
		['[a:1,b:2,c:3]', ['a:1', 'b:2', 'c:3']],
		['[http://a:1]', ['http://a:1']],
		['"a:1","b:2"', ['a:1', 'b:2']],
		['[::1]:1,[::1]:2', ['[::1]:1', '[::1]:2']],
		['[[::1]:1,[::1]:2]', ['[::1]:1', '[::1]:2']],
		['[::1]', ['[::1]']],
		['a:1\r', ['a:1']],
	] as const) {
		assert.deepEqual((await optionsOf(flagsOf('get', 'k', `--endpoints=${text}`))).endpoints, expected, text);
		const flags = flagsOf('get', 'k');
		readEnvironment(flags, { ETCDCTL_ENDPOINTS: text });
		assert.deepEqual((await optionsOf(flags)).endpoints, expected, text);
	}
});

test('ctl: endpoints: an empty list is rejected', async () => {
	await assert.rejects(optionsOf(flagsOf('get', 'k', '--endpoints=,')), /--endpoints=: must be URLs/);
});

test('ctl: --dial-timeout: zero, negative and oversized values become the longest timer delay', async () => {
	for (const text of ['0', '-1s', '10000h']) {
		assert.equal((await optionsOf(flagsOf('get', 'k', `--dial-timeout=${text}`))).connectMs, 2 ** 31 - 1, text);
	}
});

test('ctl: flags of etcdutl that have no effect here are ignored with a warning', () => {
	for (const [command, flag, value] of [
		['restore', 'initial-memory-map-size', '10737418240'],
		['restore', 'timeout', '10s'],
		['status', 'timeout', '0'],
	] as const) {
		assert.match(flagsOf('snapshot', command, 'b.db', `--${flag}`, value).warnings().join(), new RegExp(`^--${flag}: ignored: `));
	}
});
