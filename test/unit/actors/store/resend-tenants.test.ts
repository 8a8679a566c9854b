import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LeaderProposer } from '../../../../src/actors/store/leader-commands.ts';
import { resendTenants } from '../../../../src/actors/store/store-actor.ts';
import type { Term } from '../../../../src/base/brand.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { PROTOCOL_VERSION } from '../../../../src/base/version.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { encodePublish } from '../../../../src/state/members/commands.ts';
import { encodeTenant } from '../../../../src/state/tenants/tenant.ts';
import { executeTenant, listTenants } from '../../../../src/state/tenants/tenant-tree.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { SELF, SLOT, StoreHarness } from './store-harness.ts';

const LIMITS = { bytes: null, keys: 3, leases: null, watches: null, requests: null };

test('store: tenants: a member that skipped tenants on an earlier version has them after they are resent', () => {
	const [leader, upgraded] = [new MemoryEngine(STORE_TREE_NAMES), new MemoryEngine(STORE_TREE_NAMES)];
	for (const name of ['a', 'b', 'c']) {
		const body = encodeTenant({ name, prefix: Uint8Array.of(47), user: '', role: '', limits: LIMITS });
		leader.write((view) => executeTenant(view, body, null));
	}
	leader.write((view) => executeTenant(view, new TextEncoder().encode('{"removed":"a"}'), null));
	const resent: Uint8Array[] = [];
	const proposer: LeaderProposer = { leadingTerm: 1 as Term, propose: (_kind, body) => resent.push(body) > 0 };
	resendTenants(leader, proposer);
	for (const engine of [leader, upgraded]) {
		for (const body of resent) {
			engine.write((view) => executeTenant(view, body, null));
		}
	}
	assert.equal(resent.length, 2);
	assert.deepEqual(upgraded.read(listTenants), leader.read(listTenants));
});

test('store: tenants: they are resent after an upgrade, but not after a restart, where the copy could undo a concurrent change', () => {
	const harness = StoreHarness.bootstrapped();
	harness.actor.receive({ kind: 'role_changed', role: 'leader', term: 1, leader: SLOT });
	harness.applyCommand(COMMAND_KIND.tenant, encodeTenant({ name: 'a', prefix: Uint8Array.of(47), user: '', role: '', limits: LIMITS }));
	const proposalsAfterStart = (id: string): number => {
		harness.posted.length = 0;
		harness.applyCommand(COMMAND_KIND.publish, encodePublish({ id, name: id, clientUrls: [], protocolVersion: PROTOCOL_VERSION }));
		return harness.all('propose').length;
	};
	assert.deepEqual(['b2', SELF, 'd4', 'd4'].map(proposalsAfterStart), [0, 0, 1, 0]);
});

test('store: tenants: a follower resends nothing', () => {
	const proposer: LeaderProposer = { leadingTerm: null, propose: () => assert.fail('query_result') };
	resendTenants(new MemoryEngine(STORE_TREE_NAMES), proposer);
});
