/** A forwarded write whose token the member of a detour rejects, and lease renewals while the store serves no keys. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hexToId } from '../../../../src/base/bytes.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { GRPC, RpcError } from '../../../../src/clients/library/rpc-error.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { longFromHex } from '../../../../src/protocol/etcdpb/long-id.ts';
import { makeHeaderIds } from '../../../../src/protocol/etcdpb/response-header.ts';
import { Forwarder } from '../../../../src/services/migration/forwarder.ts';
import { LocalStore } from '../../../../src/services/migration/local-store.ts';
import { MigratingStore, SOURCE } from '../../state/migration/store.ts';

async function writeDuringDetour(isValidOnUsual: boolean) {
	const calls: string[] = [];
	const clientsOf = (name: string, isValid: boolean) => {
		const unary = async () => {
			calls.push(name);
			if (!isValid) {
				throw new RpcError(GRPC.unauthenticated, CODES.invalid_auth_token.text, 'refused');
			}
			return pb.PutResponse.encode({ header: { cluster_id: longFromHex(SOURCE.clusterId), revision: 1 } }).finish();
		};
		return { admin: { options: SOURCE }, anonymous: { channel: { unary } } };
	};
	const { engine } = new MigratingStore();
	const local = { migration: { phase: 'following' }, revision: 1, read: (work) => engine.read(work), until: async () => true };
	const clients = () => ({ ...clientsOf('detour', false), usual: clientsOf('usual', isValidOnUsual) });
	const ids = makeHeaderIds(hexToId('1'), hexToId('2'));
	const forwarder = new Forwarder({ ids, requestMilliseconds: 5_000 }, { local, clients, term: () => 1 });
	const { code } = await forwarder.write({ kind: COMMAND_KIND.put, body: new Uint8Array(0), identity: { sourceToken: 'token' } });
	return { code, calls };
}

test('a token that has expired only on the detour is used on the usual member', async () => {
	assert.deepEqual(await writeDuringDetour(true), { code: CODES.ok.code, calls: ['detour', 'usual'] });
});

test('a token that has expired on both members is reported at once', async () => {
	assert.deepEqual(await writeDuringDetour(false), { code: CODES.invalid_auth_token.code, calls: ['detour', 'usual'] });
});

for (const [phase, code] of [
	['loading', CODES.ok.code],
	['failed', CODES.migration_incomplete.code],
]) {
	test(`a lease renewal in the phase ${phase} is ${code === CODES.ok.code ? 'forwarded' : 'rejected'}`, async () => {
		const local = Object.assign(new LocalStore({ awaitLinearizable: (done) => done(CODES.ok.code) }), { migration: { phase } });
		const ports = { local, clients: () => ({ admin: { renew: async () => 10 } }), term: () => 1 };
		assert.equal((await new Forwarder({ requestMilliseconds: 5_000 }, ports).lease(7n, true)).code, code);
	});
}

test('a write that the source did not receive is not sent again once its client has given up', async () => {
	let attempts = 0;
	const unary = async () => {
		attempts += 1;
		throw new RpcError(GRPC.unavailable, 'connection refused', 'unsent');
	};
	const { engine } = new MigratingStore();
	const local = { migration: { phase: 'following' }, revision: 1, read: (work) => engine.read(work), until: async () => true };
	const forwarder = new Forwarder({ requestMilliseconds: 500 }, { local, clients: () => ({ anonymous: { channel: { unary } } }), term: () => 1 });
	await forwarder.write({ kind: COMMAND_KIND.put, body: new Uint8Array(0), identity: { sourceToken: 'token' }, clientCall: { isOver: true } });
	assert.equal(attempts, 1);
});
