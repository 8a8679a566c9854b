/**
 * The part of the reference model (replay.ts) that rejects committed commands: auth and the NOSPACE alarm. It covers the changes that
 * ../auth-administrator.ts makes, in which a user has at most one role, and that role permits all keys.
 */
import { COMMAND_KIND, type Command } from '../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { MEMBER_IDENTITY } from '../../../src/state/auth/identity.ts';

const ACTIVATE = 1;
const DEACTIVATE = 2;

export class ReplayedAdmission {
	readonly counts = { unauthorizedEntries: 0, noSpaceEntries: 0, alarmsRaised: 0 };
	#isEnabled = false;
	#revision = 1;
	readonly #users = new Set<string>();
	readonly #roles = new Set<string>();
	readonly #usersWithRole = new Set<string>();
	/** The IDs of the members that have an alarm. */
	readonly #alarms = new Set<string>();

	mayUseKeys(user: string): boolean {
		return !this.#isEnabled || this.#usersWithRole.has(user);
	}

	/** Returns false if the command must be rejected. */
	apply(command: Command): boolean {
		if (!this.#isAuthorized(command)) {
			this.counts.unauthorizedEntries++;
			return false;
		}
		if (this.#alarms.size > 0 && addsData(command)) {
			this.counts.noSpaceEntries++;
			return false;
		}
		if (command.kind === COMMAND_KIND.alarm) {
			this.#applyAlarm(pb.AlarmRequest.decode(command.body));
		} else if (this.#applyAuth(command)) {
			this.#revision++;
		}
		return true;
	}

	#isAuthorized({ kind, identity }: Command): boolean {
		if (!this.#isEnabled || identity === MEMBER_IDENTITY) {
			return true;
		}
		const usesKeys = kind === COMMAND_KIND.put || kind === COMMAND_KIND.delete_range || kind === COMMAND_KIND.txn;
		// Leases need less than root, but only root requests them.
		return usesKeys ? this.mayUseKeys(identity.user) && identity.revision >= this.#revision : identity.user === 'root';
	}

	#applyAlarm({ action, memberID }: pb.AlarmRequest.$Properties): void {
		if (action === ACTIVATE && add(this.#alarms, String(memberID))) {
			this.counts.alarmsRaised++;
		} else if (action === DEACTIVATE) {
			this.#alarms.delete(String(memberID));
		}
	}

	/** Returns true if the command starts a new auth revision. */
	#applyAuth({ kind, body }: Command): boolean {
		const wasEnabled = this.#isEnabled;
		switch (kind) {
			case COMMAND_KIND.auth_enable:
			case COMMAND_KIND.auth_disable:
				this.#isEnabled = kind === COMMAND_KIND.auth_enable;
				return wasEnabled && !this.#isEnabled;
			case COMMAND_KIND.auth_user_add:
				return add(this.#users, pb.AuthUserAddRequest.decode(body).name);
			case COMMAND_KIND.auth_role_add:
				return add(this.#roles, pb.AuthRoleAddRequest.decode(body).name);
			case COMMAND_KIND.auth_user_grant_role:
				return add(this.#usersWithRole, pb.AuthUserGrantRoleRequest.decode(body).user);
			case COMMAND_KIND.auth_user_revoke_role:
				return this.#usersWithRole.delete(pb.AuthUserRevokeRoleRequest.decode(body).name);
			default:
				return kind === COMMAND_KIND.auth_role_grant_permission || kind === COMMAND_KIND.auth_user_change_password;
		}
	}
}

/** Returns true if the name is new. */
function add(names: Set<string>, name: string): boolean {
	const isNew = !names.has(name);
	names.add(name);
	return isNew;
}

function addsData({ kind, body }: Command): boolean {
	return kind === COMMAND_KIND.put || kind === COMMAND_KIND.lease_grant || (kind === COMMAND_KIND.txn && hasPut(pb.TxnRequest.decode(body)));
}

function hasPut({ success, failure }: pb.TxnRequest.$Properties): boolean {
	return [...(success ?? []), ...(failure ?? [])].some((op) => op.request_put || (op.request_txn && hasPut(op.request_txn)));
}
