import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decryptCredentials, encryptCredentials } from '../../../../src/services/migration/credentials.ts';

const CREDENTIALS = { ca: '', cert: '', key: '', user: 'root', password: 'a long password' };
const { key, encrypted } = encryptCredentials(CREDENTIALS);

test('credentials are decrypted with their key', () => assert.deepEqual(decryptCredentials(key, encrypted), CREDENTIALS));

test('the encrypted form does not contain the password', () => assert.ok(!Buffer.from(encrypted).includes(CREDENTIALS.password)));

test('another key is rejected', () => assert.throws(() => decryptCredentials(encryptCredentials(CREDENTIALS).key, encrypted)));

test('a change to any byte is detected', () => {
	for (const [at, byte] of encrypted.entries()) {
		assert.throws(() => decryptCredentials(key, Uint8Array.from(encrypted).with(at, byte ^ 1)));
	}
});
