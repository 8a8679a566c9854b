import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { identifyRequest } from '../../../../src/server/auth/http-users.ts';

const REQUEST = { headers: { authorization: `Basic ${btoa('root:old')}` }, socket: { remoteAddress: '127.0.0.1' } };

function userWith(hash: string) {
	return { noPassword: false, credential: 3, passwordHash: Buffer.from(hash) };
}

/** The password is right when the request arrives. `later` is the user's record once it has been verified. */
function identifyWhileChanging(later) {
	let user = userWith('old');
	const table = { enabled: true, revision: 7, user: () => user };
	const verify = (_attempt, done) => {
		user = later;
		done(CODES.ok.code);
	};
	return new Promise((resolve) => identifyRequest({ readAuth: (read) => read({ table }), credentials: { verify } }, REQUEST, resolve));
}

test('auth: HTTP users: a login that has waited succeeds if the password is unchanged', async () => {
	assert.deepEqual(await identifyWhileChanging(userWith('old')), { user: 'root', revision: 7, credential: 3 });
});

test('auth: HTTP users: a login fails if the password changes while it waits', async () => {
	assert.equal(await identifyWhileChanging(userWith('new')), CODES.auth_failed.code);
});

test('auth: HTTP users: a login fails if the user is deleted while it waits', async () => {
	assert.equal(await identifyWhileChanging(null), CODES.auth_failed.code);
});
