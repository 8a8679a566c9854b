/** Which members a comparison hashes, where requests are forwarded in the meantime, and what it reports of the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { compareHashes } from '../../../../src/services/migration/comparison.ts';
import { OtherMembers } from '../../../../src/services/migration/other-members.ts';
import { warningsOf } from '../../../../src/state/migration/record.ts';
import { MigratingStore } from '../../state/migration/store.ts';

const GIGABYTE = 1e9;

/** The session's member is `a`. `calls` has the hashed members in order, each with the detour at that time. */
async function compare({ bytesInUse = GIGABYTE, endpoints = 'abc', leader = 'a', down = '', failing = '', ttl = 3_600, peers = [] }) {
	const store = new MigratingStore();
	store.drive({ kind: 'load', revision: 1, compactRevision: -1 });
	store.drive({ kind: 'leases', granted: [['7', ttl]], removed: [], revision: 1 });
	store.drive({ kind: 'loaded', revision: 1, compactRevision: -1 });
	const calls: string[] = [];
	const at = (endpoint: string) => ({
		at,
		endpoint,
		close() {},
		head: async () => assert.ok(!down.includes(endpoint)),
		status: async () => ({ bytesInUse, isLeader: endpoint === leader }),
		async hash() {
			calls.push(`${endpoint}>${store.migration.report.detour ?? ''}`);
			assert.ok(!failing.includes(endpoint), 'no response in time');
			return { hash: store.hash(1, 1_000).hash, revision: 1, compactRevision: -1 };
		},
	});
	const session = {
		source: at('a'),
		others: new OtherMembers(at('a')),
		logger: SILENT,
		local: { revision: 1, read: (work) => store.engine.read(work), until: async (condition) => condition() },
		migration: () => ({ ...store.migration, source: { endpoints: [...endpoints] } }),
		step: async (step) => store.drive(step),
		peerHashes: async () => peers,
	};
	const found = await compareHashes(session, { whileBlocked: (_, work) => work() });
	return { calls: calls.join(' '), difference: found?.difference, warnings: warningsOf(store.migration) };
}

const CASES = [
	['a small source needs no detour', { bytesInUse: 1e6, ttl: 1 }, 'a> b> c>'],
	['requests never go to the member of a large source that is hashed', {}, 'a>b b>a c>a'],
	['a member that does not respond is no detour', { down: 'b' }, 'a>c c>a'],
	["the leader is not hashed if a lease could expire, even if it is the session's member", { ttl: 10 }, 'b>a c>a'],
	['the leader is not hashed if a lease could expire, but the followers are', { ttl: 10, leader: 'c' }, 'a>b b>a'],
	['nothing is hashed if only the leader responds and a lease could expire', { ttl: 10, down: 'bc' }, ''],
	['a single endpoint is always hashed', { ttl: 10, endpoints: 'a' }, 'a>a'],
] as const;

for (const [name, options, expected] of CASES) {
	test(`comparison: ${name}`, async () => assert.equal((await compare(options)).calls, expected));
}

for (const [name, options, expected] of [
	['a member of etcd that is down', { down: 'b' }, 'etcd at b does not respond'],
	['a member of this cluster that is down', { peers: [{ name: 'q2', hash: null }] }, 'the member q2 does not respond'],
	["etcd's leader", { ttl: 10, leader: 'c' }, 'etcd at c is the leader, and its hash could make leases expire'],
	["etcd's leader as the session's member", { ttl: 10 }, 'etcd at a is the leader, and its hash could make leases expire'],
] as const) {
	test(`comparison: ${name} is reported as not compared`, async () =>
		assert.deepEqual((await compare(options)).warnings, [`a member's hash was not compared: ${expected}`]));
}

test('comparison: a member of etcd that responds but returns no hash blocks the cutover', async () => {
	assert.equal((await compare({ failing: 'c' })).difference, 'etcd at c cannot compute its hash: no response in time');
});

test('comparison: a member of this cluster that responds but returns no hash blocks the cutover', async () => {
	const { difference } = await compare({ peers: [{ name: 'q2', hash: { code: CODES.corrupt.code } }] });
	assert.match(difference, /^the member q2 cannot compute its hash/);
});
