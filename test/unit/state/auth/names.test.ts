/** A name with a leading byte order mark differs from the name without it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND, decodeCommand, encodeCommand } from '../../../../src/protocol/command.ts';
import { encodeTokenAssignment } from '../../../../src/protocol/etcdpb/auth-codec.ts';
import { TOKEN_HASH_BYTES } from '../../../../src/state/auth/operations.ts';
import { readToken } from '../../../../src/state/auth/token-tree.ts';
import { AuthStore } from './fixture.ts';

const user = '\uFEFFroot';

test("auth: names: a command keeps the byte order mark of its user's name", () => {
	const origin = { slot: 1, boot: 1, requestId: 1 };
	const command = { kind: COMMAND_KIND.put, origin, term: 1, identity: { user, revision: 1 }, body: new Uint8Array(0) };
	assert.equal(decodeCommand(encodeCommand(command))?.identity.user, user);
});

test('auth: names: a user with a byte order mark and its token are not those of root', () => {
	const store = AuthStore.enabled();
	const hash = new Uint8Array(TOKEN_HASH_BYTES);
	store.addUser(user);
	store.execute(COMMAND_KIND.auth_token_assign, encodeTokenAssignment({ user, credential: store.table.user(user).credential, hash }));
	assert.deepEqual([store.table.user('root').roles, store.engine.read((view) => readToken(view, hash)).user], [['root'], user]);
});
