/** Which members of etcd a comparison hashes, and where requests are forwarded in the meantime. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareHashes } from '../../../../src/admin/migration/comparison.ts';
import { OtherMembers } from '../../../../src/admin/migration/other-members.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { MigratingStore } from '../../state/migration/store.ts';

const GIGABYTE = 1e9;

/** The session's member is `a`. Returns the hashed members in order, each with the detour at that time. */
async function hashed({ bytesInUse = GIGABYTE, endpoints = 'abc', leader = 'a', down = '', ttl = 3_600 }): Promise<string> {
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
		peerHashes: async () => [],
	};
	await compareHashes(session, { whileBlocked: (_, work) => work() });
	return calls.join(' ');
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
	test(`comparison: ${name}`, async () => assert.equal(await hashed(options), expected));
}
