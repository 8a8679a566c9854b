/**
 * Defines a tenant: a key prefix, the user or role that uses it, and its limits. Tenants are encoded as JSON in commands and in the store, so that
 * kinds of limits can be added without a new format. This file neither tracks usage nor enforces the limits.
 */
import { assert } from '../../base/assert.ts';
import { encodeJson, isObject, parseObject } from '../../base/json.ts';

/** Null means unlimited. */
export interface TenantLimits {
	/** Total size of the live keys under the prefix and their values. */
	readonly bytes: number | null;
	readonly keys: number | null;
	readonly leases: number | null;
	/** Maximum number of watches on each member. */
	readonly watches: number | null;
	/** Requests per second on each member. */
	readonly requests: number | null;
}

export type LimitName = keyof TenantLimits;
export const LIMIT_NAMES = ['bytes', 'keys', 'leases', 'watches', 'requests'] as const satisfies readonly LimitName[];

export interface Tenant {
	readonly name: string;
	readonly prefix: Uint8Array;
	/** The user or role whose requests count toward the limits. At most one is set. If both are empty, all requests for keys under the prefix count. */
	readonly user: string;
	readonly role: string;
	readonly limits: TenantLimits;
}

/** A stored tenant. If it has a lease limit, `number` forms the high bits of the lease IDs that are generated for its users. */
export interface StoredTenant extends Tenant {
	readonly number: number;
}

const TENANT_NAME_BYTES_MAX = 64;
const TENANT_PREFIX_BYTES_MAX = 1_024;
/** Maximum length of the user or role name. The user or role need not exist yet. */
const PRINCIPAL_BYTES_MAX = 1_024;
const THRESHOLD = { share: 0.9, marginKeys: 1_000, marginBytes: 2 * 2 ** 20 } as const;
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;

/**
 * The usage above which every write of a tenant is committed to LMDB, where the API workers check the limits. At or below it, the counts in LMDB may
 * lag, but the true counts are at or below it too. The margin is large, because writes that do not fit into it must wait for an LMDB commit.
 */
export function commitThresholdOf({ keys, bytes }: TenantLimits): { readonly keys: number; readonly bytes: number } {
	const share = (limit: number | null): number => (limit ?? Number.POSITIVE_INFINITY) * THRESHOLD.share;
	return { keys: share(keys) - THRESHOLD.marginKeys, bytes: share(bytes) - THRESHOLD.marginBytes };
}

/** Returns an error message that names the field, its value and the rule, or null if the tenant is valid. */
export function validateTenant({ name, prefix, user, role, limits }: Tenant): string | null {
	if (!NAME.test(name) || name.length > TENANT_NAME_BYTES_MAX) {
		return `name ${JSON.stringify(name)}: must be 1 to ${TENANT_NAME_BYTES_MAX} letters, digits, '.', '-' or '_', and start with a letter or digit`;
	}
	if (prefix.length > TENANT_PREFIX_BYTES_MAX) {
		return `prefix must be at most ${TENANT_PREFIX_BYTES_MAX} bytes, got ${prefix.length}`;
	}
	if (user !== '' && role !== '') {
		return `user ${JSON.stringify(user)} and role ${JSON.stringify(role)}: a tenant can have a user or a role, but not both`;
	}
	if (Math.max(user.length, role.length) > PRINCIPAL_BYTES_MAX) {
		return `user or role name must be at most ${PRINCIPAL_BYTES_MAX} characters, got ${Math.max(user.length, role.length)}`;
	}
	const invalid = LIMIT_NAMES.find((each) => limits[each] !== null && (!Number.isSafeInteger(limits[each]) || (limits[each] as number) < 1));
	if (invalid !== undefined) {
		return `${invalid} limit must be a positive integer, got ${limits[invalid]}`;
	}
	if (limits.leases !== null && user === '' && role === '') {
		return `leases limit ${limits.leases} requires a user or a role, because a lease has no key that identifies its tenant`;
	}
	return null;
}

const decoder = new TextDecoder();

export function encodeTenant({ prefix, ...fields }: Tenant): Uint8Array {
	return encodeJson({ ...fields, prefix: [...prefix] });
}

/** Returns null if the bytes are not a valid tenant. */
export function decodeTenant(bytes: Uint8Array): StoredTenant | null {
	const value = parseObject(decoder.decode(bytes));
	const { name, prefix, user, role, limits, number = 0 } = value ?? {};
	if (typeof name !== 'string' || typeof user !== 'string' || typeof role !== 'string' || typeof number !== 'number' || !isObject(limits)) {
		return null;
	}
	if (!Array.isArray(prefix) || !prefix.every((each) => Number.isInteger(each) && each >= 0 && each <= 0xff)) {
		return null;
	}
	const limitOf = (each: LimitName): number | null => (typeof limits[each] === 'number' ? limits[each] : null);
	const known = {
		bytes: limitOf('bytes'),
		keys: limitOf('keys'),
		leases: limitOf('leases'),
		watches: limitOf('watches'),
		requests: limitOf('requests'),
	};
	const tenant = { name, prefix: Uint8Array.from(prefix as number[]), user, role, limits: known, number };
	return validateTenant(tenant) === null ? tenant : null;
}

/** Encodes the command that removes a tenant. */
export function encodeTenantName(name: string): Uint8Array {
	assert(name !== '', 'tenant name is empty');
	return encodeJson({ removed: name });
}

/** Returns null if the command is not a removal. */
export function decodeTenantName(bytes: Uint8Array): string | null {
	const removed = parseObject(decoder.decode(bytes))?.['removed'];
	return typeof removed === 'string' ? removed : null;
}
