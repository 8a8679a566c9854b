import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES, GRPC } from '../../../../src/base/error-codes.ts';
import { etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import type { RpcCall } from '../../../../src/protocol/interfaces/rpc-engine.ts';
import { type AuthContext, authenticate } from '../../../../src/server/grpc/login.ts';

const USER = { passwordHash: Buffer.from('hash'), noPassword: false };

/** Logs in with a verifier that returns `code`. Returns the verified attempts and the call's errors. */
function logIn(
	request: etcdserverpb.IAuthenticateRequest,
	code: number,
): { readonly attempts: readonly object[]; readonly ends: readonly unknown[] } {
	const attempts: object[] = [];
	const ends: unknown[] = [];
	const access = {
		readAuth: (read: (image: object) => unknown) => read({ table: { enabled: true, user: () => USER } }),
		credentials: {
			verify: ({ isAbandoned: _, ...attempt }, done: (code: number) => void) => {
				attempts.push(attempt);
				done(code);
			},
		},
		logger: { log: () => {} },
	};
	const context = { worker: { awaitLinearizable: (done: (code: number) => void) => done(CODES.ok.code) } };
	const call = { isOver: false, remoteAddress: '127.0.0.1', fail: (status: number, message: string) => ends.push([status, message]) };
	const decoded = etcdserverpb.AuthenticateRequest.decode(etcdserverpb.AuthenticateRequest.encode(request).finish());
	authenticate({ ...context, access } as unknown as AuthContext, decoded, call as unknown as RpcCall);
	return { attempts, ends };
}

test('auth: login: omitted fields are verified as empty strings', () => {
	const known = { storedHash: 'hash', remoteAddress: '127.0.0.1' };
	assert.deepEqual(logIn({ name: 'ep' }, CODES.auth_failed.code).attempts, [{ name: 'ep', password: '', ...known }]);
	assert.deepEqual(logIn({ password: 'p' }, CODES.auth_failed.code).attempts, [{ name: '', password: 'p', ...known }]);
});

test('auth: login: too many attempts fail with ResourceExhausted', () => {
	assert.deepEqual(logIn({ name: 'a' }, CODES.too_many_requests.code).ends, [[GRPC.resourceExhausted, 'etcdserver: too many requests']]);
});
