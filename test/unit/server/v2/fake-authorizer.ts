/** A v2 authorizer for a fake API worker. Passwords are verified synchronously, and a password's hash is "hash:" followed by the password. */

import { CODES } from '../../../../src/base/error-codes.ts';
import type { ApiWorker } from '../../../../src/protocol/interfaces/api-worker.ts';
import type { Attempt } from '../../../../src/server/auth/credentials.ts';
import { V2Authorizer, type V2AuthorizerPorts, type V2Passwords } from '../../../../src/server/v2/auth/authorizer.ts';

export interface FakePasswords extends V2Passwords {
	/** Every attempt so far. */
	readonly attempts: Attempt[];
	/** If true, every operation fails with too_many_requests. */
	isBusy: boolean;
}

export const V3_AUTH_DISABLED: V2AuthorizerPorts['v3Users'] = { isAuthEnabled: false, admit: refuseV3, trackRoot: refuseV3 };

function refuseV3(): never {
	throw new Error('v3 users were queried while v3 auth is disabled');
}

export function fakeAuthorizer(worker: ApiWorker): { readonly authorizer: V2Authorizer; readonly passwords: FakePasswords } {
	const attempts: Attempt[] = [];
	const passwords: FakePasswords = {
		attempts,
		isBusy: false,
		verify: (attempt, done) => {
			attempts.push(attempt);
			const code = attempt.storedHash === `hash:${attempt.password}` ? CODES.ok.code : CODES.auth_failed.code;
			done(passwords.isBusy ? CODES.too_many_requests.code : code);
		},
		hash: (password, done) => done(passwords.isBusy ? CODES.too_many_requests.code : `hash:${password}`),
	};
	return {
		authorizer: new V2Authorizer(
			{ namesByCertificate: false, anonymousAccess: true },
			{ worker, passwords, v3Users: V3_AUTH_DISABLED, share: worker },
		),
		passwords,
	};
}
