import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { encodeTenant, encodeTenantName } from '../../../../src/state/tenants/tenant.ts';
import { executeTenant, listTenants } from '../../../../src/state/tenants/tenant-tree.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

const TENANTS_MAX = 10;

/** Returns a store and the set of prefixes that it tracks. */
function open() {
	const engine = new MemoryEngine(STORE_TREE_NAMES);
	const counted = new Set<string>();
	const counts = {
		watch: (_: unknown, prefix: Uint8Array) => counted.add(String(prefix)),
		forget: (_: unknown, prefix: Uint8Array) => void counted.delete(String(prefix)),
	};
	const execute = (body: Uint8Array): number | null => engine.write((view) => executeTenant(view, body, counts, TENANTS_MAX));
	const limits = { bytes: null, keys: 1, leases: null, watches: null, requests: null };
	const set = (name: string, prefix: string): number | null => execute(encodeTenant({ name, prefix: bytes(prefix), user: '', role: '', limits }));
	return { engine, counted, execute, set };
}

test('tenants: each tenant has a unique number and keeps it when updated', () => {
	const { engine, execute, set } = open();
	set('a', '/a/');
	set('b', '/b/');
	execute(encodeTenantName('a'));
	set('b', '/c/');
	set('d', '/d/');
	const tenants = engine.read(listTenants).map(({ name, number }) => [name, number]);
	assert.deepEqual(tenants, [
		['b', 2],
		['d', 1],
	]);
});

test('tenants: a prefix is tracked as long as any tenant uses it', () => {
	const { counted, execute, set } = open();
	set('a', '/a/');
	set('b', '/a/');
	set('a', '/x/');
	assert.deepEqual([...counted].sort(), [String(bytes('/x/')), String(bytes('/a/'))]);
	execute(encodeTenantName('b'));
	assert.deepEqual([...counted], [String(bytes('/x/'))]);
});

test('tenants: their number is limited, and an unknown tenant cannot be removed', () => {
	const { execute, set } = open();
	assert.equal(execute(encodeTenantName('a')), CODES.tenant_not_found.code);
	for (let i = 0; i < TENANTS_MAX; i++) {
		set(`t${i}`, '/');
	}
	assert.equal(set('more', '/'), CODES.too_many_tenants.code);
	assert.equal(set('t7', '/seven/'), 0);
	assert.equal(execute(bytes('{"nonsense":1}')), null);
});
