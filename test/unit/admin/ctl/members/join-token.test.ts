import { deepEqual, equal, notEqual } from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import {
	authorityMatching,
	makeToken,
	proofOf,
	readToken,
	seal,
	unseal,
	withAuthorityMac,
	writeToken,
} from '../../../../../src/daemon/join-token.ts';
import { forge } from '../../../../support/certificates/forge.ts';

const BUNDLE = { options: { name: 'm4' }, certificates: null };

test('ctl: join token: a token round-trips through text, and a truncated one is rejected', () => {
	const token = makeToken('m-4.b', null);
	deepEqual(readToken(` ${writeToken(token)}\n`), { ...token, secret: Buffer.from(token.secret) });
	equal(readToken(writeToken(token).slice(0, -1)), null);
	equal(readToken('m4'), null);
});

test('ctl: join token: a sealed bundle opens only with its own token', () => {
	const [token, other] = [makeToken('m4', null), makeToken('m4', null)];
	deepEqual(unseal(seal(BUNDLE, token), token), BUNDLE);
	equal(unseal(seal(BUNDLE, token), other), null);
	equal(unseal('', token), null);
});

test('ctl: join token: the cluster stores the hash of the proof, and neither reveals the secret', () => {
	const token = makeToken('m4', null);
	const { proof, id } = proofOf(token);
	equal(id, createHash('sha256').update(Buffer.from(proof, 'hex')).digest('hex'));
	notEqual(proof, Buffer.from(token.secret).toString('hex'));
});

const [FIRST, SECOND, FOREIGN] = [1, 2, 3].map(() => forge(null, {}).pem);

test('ctl: join token: it authenticates every certificate of a CA file', () => {
	const file = `# old\n${FIRST}# new\n${SECOND}`;
	const token = makeToken('m4', file);
	equal(authorityMatching(withAuthorityMac(file, token), token), FIRST + SECOND);
});

test('ctl: join token: a certificate that a server adds is not trusted', () => {
	const token = makeToken('m4', FIRST + SECOND);
	const forgeries = [
		FIRST + FOREIGN,
		withAuthorityMac(FIRST + SECOND, token) + FOREIGN,
		withAuthorityMac(FIRST + SECOND, token).replace(SECOND, SECOND + FOREIGN),
		withAuthorityMac(FIRST + FOREIGN, makeToken('m4', FIRST)),
	];
	deepEqual(new Set(forgeries.map((pem) => authorityMatching(pem, token))), new Set([FIRST]));
	equal(authorityMatching(FOREIGN + FIRST, token), null);
});

test('ctl: join token: a certificate whose first line is commented out is not trusted', () => {
	const file = `${FIRST}#${FOREIGN}${SECOND}`;
	const token = makeToken('m4', file);
	equal(authorityMatching(withAuthorityMac(file, token), token), FIRST + SECOND);
});

test('ctl: join token: the fingerprint is that of 0.9.0', () => {
	for (const file of [FIRST, FIRST + SECOND, `\uFEFF${FIRST}`, `#${FOREIGN}${FIRST}`, `# comment\n\uFEFF${FOREIGN}${FIRST}`]) {
		equal(makeToken('m4', file).fingerprint, createHash('sha256').update(new X509Certificate(FIRST).raw).digest('base64url'));
	}
});
