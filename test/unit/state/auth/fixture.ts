/** An in-memory store that executes auth and key commands under a given identity, as a member's store does. */

import assert from 'node:assert/strict';
import { type ExecutionContext, executeCommand } from '../../../../src/actors/store/command-execution.ts';
import { type Index, toIndex, toTerm } from '../../../../src/base/brand.ts';
import { CODES, type CodeName } from '../../../../src/base/error-codes.ts';
import { STORE_TREE_NAMES, TREE } from '../../../../src/base/store-trees.ts';
import { COMMAND_KIND, type CommandKind } from '../../../../src/protocol/command.ts';
import { type authpb, etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { activeAlarms } from '../../../../src/state/alarms/check.ts';
import { listAlarms } from '../../../../src/state/alarms/table.ts';
import { type AuthTable, AuthTableCache } from '../../../../src/state/auth/auth-table.ts';
import { type Identity, MEMBER_IDENTITY } from '../../../../src/state/auth/identity.ts';
import { PERMISSION } from '../../../../src/state/auth/operations.ts';
import { readStoreState, writeStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { EXECUTION_DEFAULTS } from '../../../support/fakes/actor-defaults.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

export const ROOT_USER = 'root';
/** A fake bcrypt hash in base64. The store does not inspect it. */
export const HASHED = Buffer.from('$2a$04$hash').toString('base64');

const OK_NAME = 'ok';

export function bytes(text: string): Uint8Array {
	return Buffer.from(text);
}

/** Returns the name of an error code, for readable test failures. */
export function nameOf(code: number): string {
	return Object.entries(CODES).find(([, row]) => row.code === code)?.[0] ?? `code ${code}`;
}

export class AuthStore {
	readonly engine = new MemoryEngine(STORE_TREE_NAMES);
	readonly #tables = new AuthTableCache();
	#applied = 0;

	get table(): AuthTable {
		return this.engine.read((view) => this.#tables.of(view));
	}

	/** Returns the user's identity at the current auth revision. */
	as(user: string): Identity {
		return { user, revision: this.table.revision };
	}

	/** Index of the last executed entry. */
	get applied(): number {
		return this.#applied;
	}

	execute(kind: CommandKind, body: Uint8Array, identity: Identity = MEMBER_IDENTITY): string {
		this.#applied += 1;
		return this.engine.write((view) => {
			const state = readStoreState(view);
			const index: Index = toIndex(this.#applied);
			const context: ExecutionContext = {
				...EXECUTION_DEFAULTS,
				view,
				state,
				index,
				term: toTerm(1),
				ids: null,
				identity,
				auth: this.#tables.of(view),
				alarms: activeAlarms(listAlarms(view)),
				leaseChanges: [],
			};
			const executed = executeCommand(context, kind, body);
			writeStoreState(view, state);
			return executed === null ? 'undecodable' : nameOf(executed.code);
		});
	}

	must(kind: CommandKind, body: Uint8Array, identity: Identity = MEMBER_IDENTITY): void {
		assert.equal(this.execute(kind, body, identity), OK_NAME satisfies CodeName);
	}

	enable(identity?: Identity): string {
		return this.execute(COMMAND_KIND.auth_enable, new Uint8Array(0), identity);
	}

	disable(identity?: Identity): string {
		return this.execute(COMMAND_KIND.auth_disable, new Uint8Array(0), identity);
	}

	addUser(name: string, more: { readonly hashedPassword?: string; readonly noPassword?: boolean } = {}, identity?: Identity): string {
		const { hashedPassword = HASHED, noPassword = false } = more;
		const body = etcdserverpb.AuthUserAddRequest.encode({ name, hashedPassword, options: { no_password: noPassword } }).finish();
		return this.execute(COMMAND_KIND.auth_user_add, body, identity);
	}

	deleteUser(name: string): string {
		return this.execute(COMMAND_KIND.auth_user_delete, etcdserverpb.AuthUserDeleteRequest.encode({ name }).finish());
	}

	changePassword(name: string, hashedPassword = HASHED): string {
		return this.execute(COMMAND_KIND.auth_user_change_password, etcdserverpb.AuthUserChangePasswordRequest.encode({ name, hashedPassword }).finish());
	}

	grantRole(user: string, role: string): string {
		return this.execute(COMMAND_KIND.auth_user_grant_role, etcdserverpb.AuthUserGrantRoleRequest.encode({ user, role }).finish());
	}

	revokeRole(name: string, role: string): string {
		return this.execute(COMMAND_KIND.auth_user_revoke_role, etcdserverpb.AuthUserRevokeRoleRequest.encode({ name, role }).finish());
	}

	addRole(name: string): string {
		return this.execute(COMMAND_KIND.auth_role_add, etcdserverpb.AuthRoleAddRequest.encode({ name }).finish());
	}

	deleteRole(role: string): string {
		return this.execute(COMMAND_KIND.auth_role_delete, etcdserverpb.AuthRoleDeleteRequest.encode({ role }).finish());
	}

	grant(name: string, type: keyof typeof PERMISSION, key: Uint8Array, rangeEnd: Uint8Array = new Uint8Array(0)): string {
		const perm: authpb.Permission.$Properties = { permType: PERMISSION[type], key, range_end: rangeEnd };
		const body = etcdserverpb.AuthRoleGrantPermissionRequest.encode({ name, perm }).finish();
		return this.execute(COMMAND_KIND.auth_role_grant_permission, body);
	}

	revoke(role: string, key: Uint8Array, rangeEnd: Uint8Array = new Uint8Array(0)): string {
		const body = etcdserverpb.AuthRoleRevokePermissionRequest.encode({ role, key, range_end: rangeEnd }).finish();
		return this.execute(COMMAND_KIND.auth_role_revoke_permission, body);
	}

	put(key: string, identity: Identity, more: Partial<etcdserverpb.PutRequest.$Properties> = {}): string {
		return this.execute(COMMAND_KIND.put, etcdserverpb.PutRequest.encode({ key: bytes(key), value: bytes('v'), ...more }).finish(), identity);
	}

	deleteRange(key: string, rangeEnd: string, identity: Identity, prevKv = false): string {
		const body = etcdserverpb.DeleteRangeRequest.encode({ key: bytes(key), range_end: bytes(rangeEnd), prev_kv: prevKv }).finish();
		return this.execute(COMMAND_KIND.delete_range, body, identity);
	}

	txn(request: etcdserverpb.TxnRequest.$Properties, identity: Identity): string {
		return this.execute(COMMAND_KIND.txn, etcdserverpb.TxnRequest.encode(request).finish(), identity);
	}

	/** Replaces the contents as a snapshot install would. The cached auth table is deliberately kept. */
	becomeCopyOf(other: AuthStore): void {
		this.#applied = other.#applied;
		this.engine.write((to) => {
			for (const tree of Object.values(TREE)) {
				const gone: Uint8Array[] = [];
				to.scan(tree, new Uint8Array(0), null, (key) => gone.push(key) > 0);
				for (const key of gone) {
					to.remove(tree, key);
				}
				other.engine.read((from) =>
					from.scan(tree, new Uint8Array(0), null, (key, value) => {
						to.put(tree, key, value);
						return true;
					}),
				);
			}
		});
	}

	/** Returns a store with auth enabled and a root user that has the root role. */
	static enabled(): AuthStore {
		const store = new AuthStore();
		assert.equal(store.addUser(ROOT_USER), OK_NAME);
		assert.equal(store.grantRole(ROOT_USER, ROOT_USER), OK_NAME);
		assert.equal(store.enable(), OK_NAME);
		return store;
	}

	/** Adds a user and a role of the same name with these permissions. */
	addUserWithRole(name: string, ...grants: readonly [keyof typeof PERMISSION, string, string?][]): void {
		assert.equal(this.addUser(name), OK_NAME);
		assert.equal(this.addRole(name), OK_NAME);
		assert.equal(this.grantRole(name, name), OK_NAME);
		for (const [type, key, rangeEnd] of grants) {
			assert.equal(this.grant(name, type, bytes(key), bytes(rangeEnd ?? '')), OK_NAME);
		}
	}
}
