/** Tests credentials files as written by the AWS tools and by hand. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Credentials, readCredentials } from '../../../../src/services/backups/targets/credentials.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const file = join(makeTempDirectory('credentials'), 'credentials');
const keys = (id: string, secret: string): string => `aws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n`;
const GOOD = keys('ID', 'se/cr+et=');
const OTHER = keys('other', 'other');

function read(text: string | Buffer, isTemporary = false): Promise<Credentials> {
	writeFileSync(file, text);
	return readCredentials({ path: file, isTemporary }, {});
}

const ACCEPTED = {
	'no section': GOOD,
	'[default] after another section': `[old]\n${OTHER}aws_session_token = t\n[default]\n${GOOD}`,
	'[default] before another section': `[default]\n${GOOD}\n[work]\n${OTHER}`,
	'one section with another name': `[backups]\n${GOOD}`,
	'a [default] without keys and one section with them': `[default]\nregion = eu\n[profile backups]\n${GOOD}`,
	quotes: keys('"ID"', "'se/cr+et='"),
	comments: `# ${OTHER.replace('\n', '\n; ')}[default] # mine\n${keys('ID # new', 'se/cr+et= ; rotated')}`,
	'a byte order mark and CRLF': `\uFEFF[default]\n${GOOD}[old]\n${OTHER}`.replaceAll('\n', '\r\n'),
	'a byte order mark in UTF-16': Buffer.from(`\uFEFF[default]\r\n${GOOD}`, 'utf16le'),
	'upper case and no spaces': 'AWS_ACCESS_KEY_ID=ID\nAWS_SECRET_ACCESS_KEY=se/cr+et=',
};

for (const [what, text] of Object.entries(ACCEPTED)) {
	test(`backups: credentials: a file with ${what} is read`, async () => {
		assert.deepEqual(await read(text), { accessKeyId: 'ID', secretAccessKey: 'se/cr+et=', sessionToken: null });
	});
}

const REFUSED = {
	'several sections and no [default]': [`[a]\n${GOOD}[b]\n${OTHER}`, /has keys in \[a\], \[b\]: put the key to use in \[default\]$/],
	'half a key in [default]': [`[default]\naws_access_key_id = ID\n[b]\n${OTHER}`, /aws_secret_access_key = \.\.\. in \[default\]$/],
	'a session token': [`[default]\n${GOOD}aws_session_token = t\n`, /has an aws_session_token in \[default\]/],
} as const;

for (const [what, [text, message]] of Object.entries(REFUSED)) {
	test(`backups: credentials: a file with ${what} is rejected`, async () => {
		await assert.rejects(read(text), { kind: 'settings', message });
	});
}

test('backups: credentials: a temporary key in the environment is rejected by default', async () => {
	const environment = { AWS_ACCESS_KEY_ID: 'ASIAEXAMPLE', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'token' };
	await assert.rejects(readCredentials({ path: '', isTemporary: false }, environment), /set --backup-s3-auth session-token/);
});

const LEFTOVER = { AWS_ACCESS_KEY_ID: 'ID', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'token\n' };

test('backups: credentials: by default, a session token in the environment is ignored if the key is permanent', async () => {
	assert.equal((await readCredentials({ path: '', isTemporary: false }, LEFTOVER)).sessionToken, null);
});

test('backups: credentials: with session-token, the token in the environment is used with any key', async () => {
	assert.equal((await readCredentials({ path: '', isTemporary: true }, LEFTOVER)).sessionToken, 'token');
});

test('backups: credentials: with session-token, a missing or malformed token is rejected without being quoted', async () => {
	const isRejection = ({ message }: Error): boolean => /aws_session_token/i.test(message) && !message.includes('hidden');
	for (const token of ['', 'hidden token', 'hidden\u00e9']) {
		await assert.rejects(read(`${GOOD}aws_session_token = ${token}\n`, true), isRejection);
		await assert.rejects(readCredentials({ path: '', isTemporary: true }, { ...LEFTOVER, AWS_SESSION_TOKEN: token }), isRejection);
	}
});
