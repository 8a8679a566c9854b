/** A CA file on a member without TLS protects nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '../../../src/config/load.ts';

for (const flag of ['--trusted-ca-file', '--peer-trusted-ca-file']) {
	test(`config: ${flag} without a certificate causes a warning`, () => {
		const loaded = loadConfig([`${flag}=ca.pem`], {}, () => ({ ok: false, problem: 'no file' }));
		assert.ok(loaded.kind === 'serve');
		assert.match(loaded.warnings.join('\n'), new RegExp(`${flag}=ca.pem: no \\w+ URL uses TLS`));
	});
}
