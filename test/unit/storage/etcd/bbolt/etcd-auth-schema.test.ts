/** Tests etcd's user and role records: they round-trip, and arbitrary input never makes a decoder throw. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { authpb } from '../../../../../src/protocol/etcdpb/generated/messages.js';
import { decodeEtcdRole, decodeEtcdUser, encodeEtcdRole, encodeEtcdUser } from '../../../../../src/storage/etcd/bbolt/etcd-auth-schema.ts';
import fc from '../../../../support/fast-check.ts';

const text = fc.string({ unit: 'grapheme', maxLength: 5 });
const bytes = fc.uint8Array({ maxLength: 5 });
const user = fc.record({ name: text, password: bytes, roles: fc.array(text, { maxLength: 3 }), noPassword: fc.boolean() }, { noNullPrototype: true });
const permission = fc.record({ type: fc.nat(300), key: bytes, rangeEnd: bytes }, { noNullPrototype: true });
const role = fc.record({ name: text, permissions: fc.array(permission, { maxLength: 3 }) }, { noNullPrototype: true });

test('bbolt: auth: a user round-trips', async () => {
	await fc.assert(fc.property(user, (wanted) => assert.deepEqual(decodeEtcdUser(encodeEtcdUser(wanted)), wanted)));
});

test('bbolt: auth: a role round-trips', async () => {
	await fc.assert(fc.property(role, (wanted) => assert.deepEqual(decodeEtcdRole(encodeEtcdRole(wanted)), wanted)));
});

test('bbolt: auth: an encoded user is a valid authpb.User', async () => {
	await fc.assert(
		fc.property(user, (wanted) => {
			const { name, password, roles, options } = authpb.User.decode(encodeEtcdUser(wanted));
			const read = { name: Buffer.from(name).toString(), password: Uint8Array.from(password), roles, noPassword: options?.no_password };
			assert.deepEqual(read, wanted);
		}),
	);
});

test('bbolt: auth: decoding arbitrary bytes never throws', async () => {
	await fc.assert(
		fc.property(fc.uint8Array({ maxLength: 40 }), (hostile) => {
			decodeEtcdUser(hostile);
			decodeEtcdRole(hostile);
		}),
		{ numRuns: 1_000 },
	);
});
