/**
 * Executes tenant commands, and stores tenant definitions in the `meta` tree, one record per tenant. The records are replicated state and change only
 * when a command is applied.
 *
 *   'tenant:' name -> crc u32 | JSON (tenant.ts)
 *
 * Limits are never enforced at apply time, so the keyspace does not depend on the tenants.
 */
import { copyBytes, equalBytes } from '../../base/bytes.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { FatalError, REBUILD } from '../../base/exit-codes.ts';
import { TENANTS_MAX } from '../../base/limits.ts';
import { CRC_BYTES, isIntact, putContent } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { decodeTenant, decodeTenantName, encodeTenant, type StoredTenant } from './tenant.ts';

const PREFIX = 'tenant:';
const LO = new TextEncoder().encode(PREFIX);
const HI = new TextEncoder().encode('tenant;');
const encoder = new TextEncoder();

/** Maintains usage counters for key prefixes. */
export interface PrefixCounts {
	watch(view: WriteView, prefix: Uint8Array): unknown;
	forget(view: WriteView, prefix: Uint8Array): void;
}

/** Sorted by name. */
export function listTenants(view: ReadView): readonly StoredTenant[] {
	const tenants: StoredTenant[] = [];
	scanTenantRecords(view, (key, bytes) => {
		const tenant = decodeTenantRecord(key, bytes);
		if (tenant === null) {
			throw new FatalError('store_damaged', `store: tree meta, key ${new TextDecoder().decode(key)}: invalid tenant record; ${REBUILD}`);
		}
		tenants.push(tenant);
	});
	return tenants;
}

/** Visits the stored records in key order. The bytes are valid only during the call. */
export function scanTenantRecords(view: ReadView, visit: (key: Uint8Array, bytes: Uint8Array) => void): void {
	view.scan(TREE.meta, LO, HI, (key, bytes) => {
		visit(key, bytes);
		return true;
	});
}

/** Returns null if the record is corrupt or its key does not match the tenant's name. */
export function decodeTenantRecord(key: Uint8Array, bytes: Uint8Array): StoredTenant | null {
	const tenant = isIntact(key, bytes) ? decodeTenant(copyBytes(bytes.subarray(CRC_BYTES))) : null;
	return tenant !== null && equalBytes(key, keyOf(tenant.name)) ? tenant : null;
}

/** Creates, updates or removes a tenant. Returns 0 or an error code, or null if the body is malformed. `counts` is null if usage is not tracked. */
export function executeTenant(view: WriteView, body: Uint8Array, counts: PrefixCounts | null, tenantsMax = TENANTS_MAX): number | null {
	const removed = decodeTenantName(body);
	const tenant = removed === null ? decodeTenant(body) : null;
	const name = removed ?? tenant?.name;
	if (name === undefined) {
		return null;
	}
	const all = listTenants(view);
	const before = all.find((each) => each.name === name);
	if (tenant === null) {
		if (before === undefined) {
			return CODES.tenant_not_found.code;
		}
		view.remove(TREE.meta, keyOf(name));
	} else if (before === undefined && all.length >= tenantsMax) {
		return CODES.too_many_tenants.code;
	} else {
		put(view, { ...tenant, number: before?.number ?? (tenant.number || freeNumber(all)) });
		counts?.watch(view, tenant.prefix);
	}
	const prefixes = [tenant, ...all.filter((each) => each !== before)].flatMap((each) => (each === null ? [] : [each.prefix]));
	if (before !== undefined && !prefixes.some((each) => equalBytes(each, before.prefix))) {
		counts?.forget(view, before.prefix);
	}
	return CODES.ok.code;
}

function put(view: WriteView, tenant: StoredTenant): void {
	putContent(view, TREE.meta, keyOf(tenant.name), encodeTenant(tenant));
}

function keyOf(name: string): Uint8Array {
	return encoder.encode(PREFIX + name);
}

function freeNumber(all: readonly StoredTenant[]): number {
	const taken = new Set(all.map(({ number }) => number));
	let number = 1;
	while (taken.has(number)) {
		number += 1;
	}
	return number;
}
