import { deepEqual, equal, notEqual } from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { authorityMatching, makeToken, proofOf, readToken, seal, unseal, writeToken } from '../../../../../src/admin/ctl/members/join-token.ts';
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

test('ctl: join token: its fingerprint covers every certificate of a CA file', () => {
	const { fingerprint } = makeToken('m4', `# old\n${FIRST}# new\n${SECOND}`);
	equal(authorityMatching(FIRST + SECOND, fingerprint), FIRST + SECOND);
	equal(authorityMatching(FIRST + SECOND + FOREIGN, fingerprint), null);
});

test("ctl: join token: a certificate that a server appends to the token's CA is not trusted", () => {
	equal(authorityMatching(FIRST + FOREIGN, makeToken('m4', FIRST).fingerprint), FIRST);
});

test('ctl: join token: with one CA, the fingerprint is that of earlier releases', () => {
	equal(makeToken('m4', FIRST).fingerprint, createHash('sha256').update(new X509Certificate(FIRST).raw).digest('base64url'));
});
