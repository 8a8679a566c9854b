/** How `config check` shows the options received with a join token. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { checkConfig } from '../../../src/cli/config-check.ts';
import { writeJoined } from '../../../src/storage/data-dir/joined-file.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';

const URL = 'https://10.0.0.2:2379';
const OPTIONS = { 'listen-client-urls': URL, 'advertise-client-urls': URL, 'cert-file': 'm2.crt', 'key-file': 'm2.key' };
const directory = makeTempDirectory('joined');

before(() => writeJoined(directory, { options: OPTIONS }, null));

function check(...flags: readonly string[]): string {
	const checked = checkConfig(['check', '--data-dir', directory, ...flags], {}, () => ({ ok: false, problem: 'no file' }));
	assert.equal(checked.kind, 'text');
	return checked.text;
}

test('cli: config check: options from a join token apply unless they are set locally', () => {
	const text = check('--election-timeout=2000');
	assert.match(text, /^advertise-client-urls: "https:\/\/10.0.0.2:2379" +# advertise-client-urls \(from --join\)$/m);
	assert.match(text, /^election-timeout: 2000 +# --election-timeout$/m);
});

test('cli: config check: defaults that a join token has replaced cause no warning', () => {
	assert.doesNotMatch(check('--cert-file=a.crt', '--key-file=a.key'), /^# /m);
});

for (const [what, inherited, tuning] of [
	['the defaults of 0.9.0', { tuning: 'off', 'heartbeat-interval': '100', 'election-timeout': '1000' }, 'auto'],
	['a longer timeout', { tuning: 'off', 'heartbeat-interval': '100', 'election-timeout': '2000' }, 'off'],
	['--tuning=off', { tuning: 'off' }, 'off'],
] as const) {
	test(`cli: config check: a member that has inherited ${what} has --tuning=${tuning}`, () => {
		const joined = makeTempDirectory('joined');
		writeJoined(joined, { options: inherited }, null);
		assert.match(check('--data-dir', joined), new RegExp(`^tuning: "${tuning}"`, 'm'));
	});
}
