import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ExecutionContext, executeCommand } from '../../../../src/actors/store/command-execution.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { TOKEN_HASH_BYTES } from '../../../../src/state/auth/operations.ts';
import { countTokens, putToken } from '../../../../src/state/auth/token-tree.ts';
import { UNKNOWN_TTL } from '../../../../src/state/migration/history-copy.ts';
import { readCredentials } from '../../../../src/state/migration/record.ts';
import { readHistoryGap } from '../../../../src/state/mvcc/history-gap.ts';
import { MigratingStore, payloadOf, putRecord } from './store.ts';

test('repeated records are refused', () => {
	const store = new MigratingStore();
	store.append(putRecord('a', 2));
	assert.throws(() => store.drive({ kind: 'records', after: 1, part: 0, isPartial: false }, payloadOf(putRecord('a', 2))), /the store is at 2/);
});

test('forget deletes keys without a new revision', () => {
	const store = new MigratingStore();
	store.append(putRecord('a', 2), putRecord('b', 3));
	store.drive({ kind: 'forget' }, payloadOf({ ...putRecord('a', 2), tombstone: true }));
	assert.deepEqual([[...store.keys().keys()], store.state().revision], [['b'], 3]);
});

test('a load records a history gap only if the snapshot is compacted beyond the store', () => {
	const store = new MigratingStore();
	const gaps = [1, 7].map((compactRevision) => {
		store.drive({ kind: 'load', revision: 9, compactRevision });
		return store.engine.read(readHistoryGap);
	});
	assert.deepEqual(gaps, [-1, 7]);
});

test('a lease that is first seen on a key gets its TTL later', () => {
	const store = new MigratingStore();
	store.append(putRecord('a', 2, 0, 7n));
	assert.equal(store.leases().get(7n), UNKNOWN_TTL);
	store.drive({ kind: 'leases', granted: [['7', 30]], removed: [], revision: 2 });
	assert.equal(store.leases().get(7n), 30);
});

test('a lease is removed unless a newer key uses its ID', () => {
	const store = new MigratingStore();
	store.append(putRecord('a', 2, 0, 7n), putRecord('b', 3, 0, 8n));
	store.drive({ kind: 'leases', granted: [], removed: ['7', '8'], revision: 2 });
	assert.deepEqual([...store.leases().keys()], [8n]);
});

const USER = { name: 'ann', hash: [1], noPassword: false, roles: [] };
for (const [name, change, tokens] of [
	['keeps tokens if only roles change', { users: [{ ...USER, roles: ['reader'] }] }, 1],
	['drops tokens if the password changes', { users: [{ ...USER, hash: [2] }] }, 0],
	['drops the tokens of a deleted user', { users: [] }, 0],
	['drops tokens if auth is disabled', { enabled: false }, 0],
] as const) {
	test(`a copy of the users ${name}`, () => {
		const store = new MigratingStore();
		const auth = { enabled: true, revision: 2, users: [USER], roles: [] };
		store.drive({ kind: 'auth', auth });
		store.write((view) => putToken(view, { user: USER.name, index: 1, hash: new Uint8Array(TOKEN_HASH_BYTES) }));
		store.drive({ kind: 'auth', auth: { ...auth, ...change } });
		assert.equal(store.engine.read(countTokens), tokens);
	});
}

test('an abort removes the credentials', () => {
	const store = new MigratingStore();
	assert.notEqual(store.engine.read(readCredentials), null);
	store.step({ kind: 'abort' });
	assert.equal(store.engine.read(readCredentials), null);
});

test('commands that change keys, leases or users are refused while migrating', () => {
	for (const name of ['put', 'delete_range', 'txn', 'compact', 'lease_grant', 'lease_revoke', 'lease_expire', 'auth_user_add', 'v2'] as const) {
		assert.equal(executeCommand({ isMigrating: true } as ExecutionContext, COMMAND_KIND[name], new Uint8Array(0))?.code, CODES.migrating.code, name);
	}
});
