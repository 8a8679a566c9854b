/** Finds the leases that a log entry creates or ends. */
import { COMMAND_KIND, commandKindOf, decodeCommand } from './command.ts';
import { decodeLeaseExpire, decodeLeaseGrant, decodeLeaseRevoke } from './etcdpb/lease-codec.ts';

const NO_LEASES: readonly bigint[] = [];

export function leasesChangedBy(payload: Uint8Array): readonly bigint[] {
	const kind = commandKindOf(payload);
	const isChange = kind === COMMAND_KIND.lease_grant || kind === COMMAND_KIND.lease_revoke || kind === COMMAND_KIND.lease_expire;
	const command = isChange ? decodeCommand(payload) : null;
	if (command === null) {
		return NO_LEASES;
	}
	if (kind === COMMAND_KIND.lease_expire) {
		return decodeLeaseExpire(command.body) ?? NO_LEASES;
	}
	const request = kind === COMMAND_KIND.lease_grant ? decodeLeaseGrant(command.body) : decodeLeaseRevoke(command.body);
	return request === null ? NO_LEASES : [request.id];
}
