/** JWTs with real keys: a token is valid only with the configured algorithm and key, and with well-formed claims (etcd-io/etcd#15676). */
import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync, type KeyObject } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import type { JwtSettings, SignMethod } from '../../../../src/config/settings/auth.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { JwtTokens, readClaims } from '../../../../src/server/auth/jwt-tokens.ts';
import { openJwtSigner } from '../../../../src/server/transport/access/jwt-library.ts';
import { NO_AUTH } from '../../../../src/state/auth/auth-table.ts';
import type { Identity } from '../../../../src/state/auth/identity.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';
import fc from '../../../support/fast-check.ts';

const directory = makeTempDirectory('jwt');
after(() => removeTempDirectory(directory));
const NOW = 1_700_000_000;
const USER = { name: 'ann', passwordHash: new Uint8Array(0), noPassword: false, roles: [], credential: 1 };
const INVALID = CODES.invalid_auth_token.code;

function write(name: string, text: string | Buffer): string {
	const path = join(directory, name);
	fs.writeFileSync(path, text);
	return path;
}

function writePair(name: string, { publicKey, privateKey }: { readonly publicKey: KeyObject; readonly privateKey: KeyObject }) {
	return {
		publicKey: write(`${name}.pub`, publicKey.export({ type: 'spki', format: 'pem' })),
		privateKey: write(`${name}.key`, privateKey.export({ type: 'pkcs8', format: 'pem' })),
	};
}

const RSA = writePair('rsa', generateKeyPairSync('rsa', { modulusLength: 2_048 }));
const PAIRS: Readonly<Record<string, ReturnType<typeof writePair>>> = {
	RS256: RSA,
	PS384: RSA,
	ES256: writePair('ec256', generateKeyPairSync('ec', { namedCurve: 'prime256v1' })),
	ES512: writePair('ec512', generateKeyPairSync('ec', { namedCurve: 'secp521r1' })),
	EdDSA: writePair('ed', generateKeyPairSync('ed25519')),
	HS256: { publicKey: '', privateKey: write('secret', 'a secret of no more than some bytes') },
};

class Issuer {
	now = NOW;
	readonly tokens: JwtTokens;

	constructor(signMethod: SignMethod, keys: Pick<JwtSettings, 'publicKey' | 'privateKey'>) {
		const signer = openJwtSigner({ kind: 'jwt', signMethod, ...keys, ttlMs: 60_000 });
		this.tokens = new JwtTokens(60, { signer, unixSeconds: () => this.now, logger: SILENT, table: () => NO_AUTH });
	}

	issue(): Promise<readonly [number, string]> {
		return new Promise((resolve) => this.tokens.issue(USER, NO_AUTH, (code, token) => resolve([code, token])));
	}

	find(token: string): Promise<Identity | number> {
		const found = this.tokens.findCached(token, NO_AUTH);
		return found === null ? new Promise((resolve) => this.tokens.findAsync(token, resolve)) : Promise.resolve(found);
	}
}

function part(value: object): string {
	return Buffer.from(JSON.stringify(value)).toString('base64url');
}

const CLAIMS = { username: 'root', revision: 1, exp: NOW + 60 };

for (const [method, keys] of Object.entries(PAIRS)) {
	test(`jwt: ${method}: an issued token is accepted, and then served from the cache until it expires`, async () => {
		const issuer = new Issuer(method as SignMethod, keys);
		const [code, token] = await issuer.issue();
		assert.equal(code, CODES.ok.code);
		assert.deepEqual(await issuer.find(token), { user: 'ann', revision: 1 });
		assert.deepEqual(issuer.tokens.findCached(token, NO_AUTH), { user: 'ann', revision: 1 });
		issuer.now += 61;
		assert.equal(issuer.tokens.findCached(token, NO_AUTH), INVALID);
		assert.equal(await new Issuer(method as SignMethod, keys).find(`${token}x`), INVALID);
	});
}

test('jwt: time: an expired token that is not cached is rejected, with no leeway', async () => {
	const issuer = new Issuer('RS256', RSA);
	const [, token] = await issuer.issue();
	const laterIssuer = new Issuer('RS256', RSA);
	laterIssuer.now += 61;
	assert.equal(await laterIssuer.find(token), INVALID);
});

test('jwt: alg none: an unsigned token is rejected', async () => {
	const issuer = new Issuer('RS256', RSA);
	for (const alg of ['none', 'None', 'NONE']) {
		assert.equal(await issuer.find(`${part({ alg, typ: 'JWT' })}.${part(CLAIMS)}.`), INVALID);
	}
});

test('jwt: algorithm confusion: tokens signed with the public key as an HMAC secret, or with another algorithm, are rejected', async () => {
	const issuer = new Issuer('RS256', RSA);
	const head = `${part({ alg: 'HS256', typ: 'JWT' })}.${part(CLAIMS)}`;
	const forged = `${head}.${createHmac('sha256', fs.readFileSync(RSA.publicKey)).update(head).digest('base64url')}`;
	assert.equal(await issuer.find(forged), INVALID);
	const [, other] = await new Issuer('PS384', RSA).issue();
	assert.equal(await issuer.find(other), INVALID);
});

test('jwt: a member with only the public key verifies tokens but cannot issue them', async () => {
	const [, token] = await new Issuer('RS256', RSA).issue();
	const verifier = new Issuer('RS256', { publicKey: RSA.publicKey, privateKey: '' });
	assert.deepEqual(await verifier.find(token), { user: 'ann', revision: 1 });
	assert.equal((await verifier.issue())[0], CODES.auth_failed.code);
});

test('jwt: keys: a key that does not match the algorithm is rejected at startup', () => {
	assert.throws(() => new Issuer('ES256', RSA), /is the wrong type for ES256/);
	assert.throws(() => new Issuer('RS256', { publicKey: write('none', 'no key'), privateKey: '' }), /contains no PEM key/);
});

test('jwt: claims: arbitrary claims are either fully valid or rejected', async () => {
	const anything = fc.record({ username: fc.anything(), revision: fc.anything(), exp: fc.anything() }, { requiredKeys: [] });
	await fc.assert(
		fc.property(anything, (claims) => {
			const read = readClaims(claims);
			const isWhole = typeof claims.username === 'string' && typeof claims.revision === 'number' && typeof claims.exp === 'number';
			return read === null || (isWhole && read.username !== '' && read.revision > 0);
		}),
	);
	assert.deepEqual(readClaims({ username: 'a', revision: 2, exp: 3 }), { username: 'a', revision: 2, exp: 3 });
	assert.equal(readClaims({ username: 'a', exp: 3 }), null);
});

test('jwt: bursts: 1,000 concurrent requests with a new token are all accepted', async () => {
	const issuer = new Issuer('HS256', PAIRS.HS256);
	const [, token] = await issuer.issue();
	const found = await Promise.all(Array.from({ length: 1_000 }, () => issuer.find(token)));
	assert.equal(found.filter(({ user }) => user === 'ann').length, 1_000);
});
