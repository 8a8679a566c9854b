import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index } from '../../../../src/base/brand.ts';
import { TREE } from '../../../../src/base/store-trees.ts';
import { PROTOCOL_VERSION } from '../../../../src/base/version.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { FEATURES, obstaclesTo, refusalOf } from '../../../../src/protocol/versions/features.ts';
import { concludeSurvey, startSurvey, type VersionResponse } from '../../../../src/protocol/versions/survey.ts';
import { addMember, removeMember } from '../../../../src/state/members/changes.ts';
import { encodePublish } from '../../../../src/state/members/commands.ts';
import { bootstrap } from '../../../../src/state/members/table.ts';
import { encodeDowngrade, encodeVersionTable } from '../../../../src/state/members/version-commands.ts';
import { hashSmallTrees } from '../../../../src/state/mvcc/hash-kv.ts';
import { encodeTenant } from '../../../../src/state/tenants/tenant.ts';
import { executeTenant } from '../../../../src/state/tenants/tenant-tree.ts';
import { FOUNDING, VersionStore } from './fixture.ts';

const refusalOfTenants = ({ engine }: VersionStore): string | null => engine.read((view) => refusalOf(view, COMMAND_KIND.tenant));
const old = (version: number): VersionResponse => ({ version, stored: null });
const responseOf = ({ engine }: VersionStore): VersionResponse => ({ version: 3, stored: engine.read(startSurvey) });

/** Runs a survey. Returns true if there was something to replicate. */
function survey(store: VersionStore, responses: Readonly<Record<string, VersionResponse>>, start = store.engine.read(startSurvey)): boolean {
	const table = concludeSurvey(start, new Map(Object.entries(responses)));
	return table !== null && store.apply(encodeVersionTable(table));
}

test('versions: the cluster version is the lowest, and a member that reports none counts as 1', () => {
	const stores = [new VersionStore(3, 4, 5), new VersionStore(3, 3, undefined), new VersionStore(3, 3)];
	assert.deepEqual(
		stores.map(({ cluster }) => cluster),
		[3, 1, 1],
	);
});

test('versions: an added learner counts until it is removed, and is named by its ID and URL', () => {
	const store = new VersionStore(3, 3, 3);
	store.engine.write((view) => addMember(view, { id: 'b', peerUrls: ['http://b:1'], learner: true, learnersMax: 1 }, 9 as Index));
	assert.equal(refusalOfTenants(store), 'changing tenants needs 0.1.0 or later on every member: member b (http://b:1) has not reported its version');
	store.engine.write((view) => removeMember(view, { id: 'b' }, 10 as Index));
	assert.equal(refusalOfTenants(store), null);
});

test('versions: a member that restarts on an older release lowers the cluster version', () => {
	const store = new VersionStore(3, 3, 3);
	store.start(2, undefined);
	assert.equal(store.cluster, 1);
	survey(store, { a2: old(2) });
	assert.deepEqual([store.cluster, refusalOfTenants(store)], [2, null]);
});

test('versions: the error names exactly the members that are too old', () => {
	const store = new VersionStore(3, undefined, undefined);
	survey(store, { a2: old(1) });
	assert.match(refusalOfTenants(store) ?? '', /member: m2 runs commit 9ac9c4e; m3 has not reported its version$/);
});

test('versions: a response from before a restart does not override what the member has published since', () => {
	const store = new VersionStore(3, 3, undefined);
	const start = store.engine.read(startSurvey);
	store.start(3, undefined);
	survey(store, { a3: old(2) }, start);
	assert.equal(store.cluster, 1);
});

test('versions: a stale table learns from another member that an unreachable one was rolled back', () => {
	const [stale, current] = [new VersionStore(3, 3, 3), new VersionStore(3, 3, 3)];
	current.start(3, undefined);
	stale.nextIndex();
	stale.save();
	assert.ok(survey(current, { a1: responseOf(stale) }), 'the up-to-date member sends its table');
	assert.ok(survey(stale, { a2: responseOf(current) }), 'the stale member adopts it');
	assert.equal(stale.cluster, 1);
});

test('versions: nothing is proposed if the stores agree, or differ only by unapplied entries', () => {
	const [lagging, ahead] = [new VersionStore(3, 3, 3), new VersionStore(3, 3, 3)];
	ahead.start(3, 3);
	assert.deepEqual([survey(lagging, { a2: responseOf(ahead) }), survey(ahead, { a1: responseOf(lagging) })], [false, false]);
});

test('versions: no hash covers the table', () => {
	const [first, second] = [new VersionStore(3, 3, 3), new VersionStore(undefined, undefined, undefined)];
	first.apply(encodeDowngrade(2));
	assert.equal(...([first, second].map(({ engine }) => engine.read((view) => hashSmallTrees(view, 0))) as [number, number]));
});

test('versions: a restored store has neither the versions nor the downgrade of the former cluster', () => {
	const store = new VersionStore(3, 3, 3);
	store.apply(encodeDowngrade(2));
	store.engine.write((view) => {
		view.remove(TREE.members, Uint8Array.of(0x63));
		bootstrap(view, FOUNDING, 9 as Index);
	});
	assert.deepEqual([store.cluster, store.downgradeTarget], [1, null]);
});

test('versions: a malformed table changes nothing', () => {
	const store = new VersionStore(3, 3, 3);
	const downgrade = { version: 0, index: 0 };
	for (const versions of [
		undefined,
		7,
		{ members: [] },
		{ members: { a1: { version: -1, index: 5 } }, downgrade },
		{ members: { a1: null }, downgrade },
	]) {
		assert.equal(store.apply(encodePublish({ id: '', name: '', clientUrls: [], versions })), false);
	}
	assert.equal(store.cluster, 3);
});

test('versions: downgrade: it caps the cluster version across restarts, until it is canceled', () => {
	const store = new VersionStore(3, 3, 3);
	const features = new Map([[COMMAND_KIND.put, { name: 'x', version: 3, stored: () => null }]]);
	store.apply(encodeDowngrade(2));
	store.start(1, 3);
	assert.match(store.engine.read((view) => refusalOf(view, COMMAND_KIND.put, features)) ?? '', /: a downgrade to 0\.1\.0 is enabled$/);
	store.apply(encodeDowngrade(null));
	assert.equal(store.cluster, 3);
});

test('versions: downgrade: it ends when the first member is upgraded again', () => {
	const store = new VersionStore(3, 3, 3);
	store.apply(encodeDowngrade(2));
	store.start(2, undefined);
	store.start(3, undefined);
	survey(store, { a2: old(2), a3: old(2) });
	assert.equal(store.downgradeTarget, 2);
	store.start(1, 3);
	assert.equal(store.downgradeTarget, null);
});

test("versions: downgrade: stored data blocks it only below the version of the data's feature", () => {
	const { engine } = new VersionStore(3, 3, 3);
	const limits = { bytes: null, keys: 3, leases: null, watches: null, requests: null };
	const count = (target: number): number => engine.read((view) => obstaclesTo(view, target)).length;
	assert.equal(count(1), 0);
	engine.write((view) => executeTenant(view, encodeTenant({ name: 'a', prefix: Uint8Array.of(47), user: '', role: '', limits }), null));
	assert.deepEqual([count(1), count(2)], [1, 0]);
});

test('versions: every command that the first release does not know has a feature gate', () => {
	const inFirstRelease = (kind: number): boolean =>
		(kind >= 1 && kind <= 8) || (kind >= 15 && kind <= 24) || (kind >= 32 && kind <= 34) || (kind >= 48 && kind <= 59);
	// A takeover writes etcd's entries before the member starts, so they are never proposed. A migration's steps follow its start, which is gated.
	const ungated: readonly number[] = [COMMAND_KIND.etcd_entry, COMMAND_KIND.migration_step];
	const needsRow = Object.values(COMMAND_KIND).filter((kind) => !inFirstRelease(kind) && !ungated.includes(kind));
	assert.deepEqual(new Set(FEATURES.keys()), new Set(needsRow));
	assert.ok([...FEATURES.values()].every(({ version }) => version > 1 && version <= PROTOCOL_VERSION));
});
