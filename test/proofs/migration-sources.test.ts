/**
 * Migrates etcd clusters that have a past, with three members on each side and TLS. Each goes through a mass deletion and a mass lease expiry twice:
 * alone, and while its clients use quorate. SOURCES selects the sources by a regular expression, and KEYS sets the size of the changes.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { DEBIAN } from '../support/from-etcd/etcd-from-go.ts';
import { type MigrationPair, ROOT, startPair } from '../support/from-etcd/migration-pair.ts';
import { Clients } from './migration-sources/clients.ts';
import { DELETED_KEYS, expireLeases, fill, rangeOf } from './migration-sources/mass-changes.ts';
import { defragment, live, replaceMember, restore, upgrade, useK3sFlags } from './migration-sources/past.ts';

const IDLE_LEASE_SECONDS = 600;
const SELECTED = new RegExp(process.env['SOURCES'] ?? '');

/** `version` is the first version of the cluster. The etcdutl of 3.5.9 cannot bump the revision. */
const SOURCES = [
	{ name: '3.5.9, upgraded from 3.4, with a replaced member, defragmented', version: DEBIAN, past: (pair) => age(pair, ['3.5.9']) },
	{
		name: '3.7.5, upgraded from 3.4, with a replaced member, defragmented',
		version: DEBIAN,
		past: (pair) => age(pair, ['3.5.37', '3.6.18', '3.7.5']),
	},
	{ name: '3.5.9, restored twice with a bump', version: '3.5.9', past: (pair) => bumpTwice(pair, '3.5.21') },
	{ name: '3.7.5, restored twice with a bump', version: '3.7.5', past: (pair) => bumpTwice(pair, '3.7.5') },
	{ name: '3.5.21, restored, with the flags of k3s and RKE2', version: '3.5.21', past: (pair) => restoreAsK3s(pair, '3.5.21'), isK3s: true },
	{ name: '3.7.5, restored, with the flags of k3s and RKE2', version: '3.7.5', past: (pair) => restoreAsK3s(pair, '3.7.5'), isK3s: true },
];

async function age(pair: MigrationPair, versions: readonly string[]): Promise<void> {
	for (const version of versions) {
		await upgrade(pair, version);
	}
	await replaceMember(pair);
	await defragment(pair);
}

async function bumpTwice(pair: MigrationPair, toolVersion: string): Promise<void> {
	await restore(pair, toolVersion, 50_000);
	await live(pair);
	await restore(pair, toolVersion, 1_000_000_000);
}

async function restoreAsK3s(pair: MigrationPair, version: string): Promise<void> {
	await restore(pair, version);
	await useK3sFlags(pair, version);
}

/** The changes are sent to etcd. Returns the longest pause of any client during each of them, and the leases that ended early. */
async function disturb(etcd, watcher, groups: readonly Clients[]) {
	const takePause = async () => Math.max(...(await Promise.all(groups.map((clients) => clients.takePause()))));
	await takePause();
	assert.equal((await etcd.call('KV/DeleteRange', rangeOf('/deleted/'))).deleted, String(DELETED_KEYS));
	const deletion = await takePause();
	const early = await expireLeases(etcd, watcher);
	return { deletion, expiry: await takePause(), early };
}

async function migrate(state, isK3s: boolean): Promise<void> {
	const { pair } = state;
	const callerOf = (member) => pair.caller(member, isK3s ? null : ROOT);
	const open = (name: string, members): Clients => {
		state.clients.push(new Clients(name, members.map(callerOf)));
		return state.clients.at(-1);
	};
	const [etcd, quorate] = [callerOf(pair.etcd[0]), callerOf(pair.quorate[0])];
	await fill(etcd, '/deleted/', DELETED_KEYS);
	const alone = open('etcd alone', pair.etcd);
	state.alone = { ...(await disturb(etcd, callerOf(pair.etcd[1]), [alone])), cutover: await alone.takePause() };
	await alone.stop();
	await etcd.call('KV/Compact', { revision: await etcd.put('/compacted', '') });
	await fill(etcd, '/deleted/', DELETED_KEYS);

	await Promise.all(pair.quorate.map((member) => member.start()));
	await pair.start();
	const [moved, left] = [open('quorate', pair.quorate), open('etcd', pair.etcd.slice(-1))];
	state.migrating = await disturb(etcd, quorate, [moved, left]);
	await left.stop();

	const grantedAt = performance.now();
	const { ID } = await quorate.call('Lease/LeaseGrant', { TTL: IDLE_LEASE_SECONDS });
	state.cutover = await pair.migrate('cutover', ...(isK3s ? ['--ignore-etcd-clients'] : []));
	state.migrating.cutover = await moved.takePause();
	await moved.stop();
	const { TTL } = await quorate.call('Lease/LeaseTimeToLive', { ID });
	// TTLs are rounded down.
	state.migrating.early.push(...(Number(TTL) + 1 < IDLE_LEASE_SECONDS - (performance.now() - grantedAt) / 1_000 ? [ID] : []));
	const past = async (caller) => (await caller.call('KV/Range', rangeOf('/past/'))).kvs;
	state.keys = [await past(quorate), await past(etcd)];
}

/** The pauses depend on the free CPU of six members that share a machine, so they are not asserted. */
function printPauses(name: string, { alone, migrating }): void {
	for (const event of ['deletion', 'expiry', 'cutover']) {
		const pauses = `${alone[event]} ms on etcd alone, ${migrating[event]} ms during the migration`;
		console.log(`figure: etcd ${name}: longest pause at the ${event}: ${pauses}`);
	}
}

for (const { name, version, past, isK3s = false } of SOURCES.filter((each) => SELECTED.test(each.name))) {
	describe(`migration from etcd ${name}`, () => {
		const state = { clients: [] };
		before(async () => {
			// Both sides have their default election timeout.
			state.pair = await startPair({ version, flags: { 'election-timeout': '1000' } });
			await Promise.all(state.pair.quorate.map((member) => member.stop()));
			await live(state.pair);
			await past(state.pair);
			await migrate(state, isK3s);
			printPauses(name, state);
		});
		after(async () => {
			await Promise.all(state.clients.map((clients) => clients.stop()));
			await state.pair?.end();
		});

		test('migration: sources: the cutover succeeds', () => assert.equal(state.cutover.code, 0, state.cutover.stderr));
		test('migration: sources: the oldest keys are equal', () => assert.deepEqual(...state.keys));
		test('migration: sources: no request fails, and no renewed lease ends', () =>
			assert.deepEqual(
				state.clients.flatMap(({ errors }) => errors),
				[],
			));
		test('migration: sources: no lease ends early', () => assert.deepEqual(state.migrating.early, []));
	});
}
