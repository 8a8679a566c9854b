/** The CA's files after they have been opened and saved in an editor. */
// Needs: openssl
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runPki } from '../../../src/cli/pki.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { run } from '../../support/processes/run.ts';

const SAVED: Readonly<Record<string, (text: string) => Buffer>> = {
	'with a byte order mark and CRLF': (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`),
	'in UTF-16': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
};

for (const [how, save] of Object.entries(SAVED)) {
	test(`cli: pki: a CA whose files were saved ${how} still issues and revokes`, async () => {
		const dir = join(makeTempDirectory('cli-pki'), 'pki');
		const pki = (...args: string[]): Promise<void> => runPki([...args, '--dir', dir]);
		const saveAgain = (...files: string[]): void => {
			for (const file of files) {
				writeFileSync(join(dir, file), save(readFileSync(join(dir, file), 'utf8')));
			}
		};
		await pki('init');
		const authority = new X509Certificate(readFileSync(join(dir, 'ca.crt')));
		saveAgain('ca.crt', 'ca.key');
		await pki('issue', 'client', 'a', 'b');
		assert.ok(new X509Certificate(readFileSync(join(dir, 'a.crt'))).verify(authority.publicKey));
		await pki('revoke', 'a');
		saveAgain('crl.pem', 'b.crt');
		await pki('revoke', 'b');
		const { stdout } = await run('openssl', ['crl', '-in', join(dir, 'crl.pem'), '-noout', '-text']);
		assert.equal(stdout.match(/Serial Number:/g)?.length, 2);
	});
}

test('cli: pki: a key with a passphrase is rejected with an explanation', async () => {
	const dir = join(makeTempDirectory('cli-pki'), 'pki');
	await runPki(['init', '--dir', dir]);
	const key = join(dir, 'ca.key');
	const locked = createPrivateKey(readFileSync(key)).export({ format: 'pem', type: 'pkcs8', cipher: 'aes-256-cbc', passphrase: 'x' });
	writeFileSync(key, locked);
	await assert.rejects(runPki(['issue', 'client', 'a', '--dir', dir]), /ca\.key must not be protected by a passphrase/);
});
