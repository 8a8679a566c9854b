/** Authorizes a write before it is forwarded with the migration's own credentials. These are the checks that the store runs when it applies a write. */
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND } from '../../protocol/command.ts';
import { decodeDeleteRange, decodePut, decodeTxn } from '../../protocol/etcdpb/kv-codec.ts';
import { decodeLeaseRevoke } from '../../protocol/etcdpb/lease-codec.ts';
import { type AuthContext, checkDeleteRange, checkPut, checkTxn } from '../../state/auth/check.ts';
import { checkLeaseWrite } from '../../state/auth/check-lease.ts';
import { checkKnown, checkRoot } from '../../state/auth/check-user.ts';
import type { Write } from './worker.ts';

/** Returns 0 or an error code. */
export function authorizeWrite(context: AuthContext, { kind, body }: Write): number {
	const { auth, identity, view } = context;
	if (!auth.enabled) {
		return CODES.ok.code;
	}
	// A token without a part for the source would keep working after the source has revoked it. The client must log in again.
	if (identity.user !== '' && identity.isCertificate !== true) {
		return CODES.invalid_auth_token.code;
	}
	const checked = <Operation>(operation: Operation | null, check: (context: AuthContext, operation: Operation) => number): number =>
		operation === null ? CODES.permission_denied.code : check(context, operation);
	switch (kind) {
		case COMMAND_KIND.put:
			return checked(decodePut(body), checkPut);
		case COMMAND_KIND.delete_range:
			return checked(decodeDeleteRange(body), checkDeleteRange);
		case COMMAND_KIND.txn:
			return checked(decodeTxn(body), checkTxn);
		case COMMAND_KIND.lease_grant:
			return checkKnown(auth, identity);
		case COMMAND_KIND.lease_revoke:
			return checked(decodeLeaseRevoke(body), (_, { id }) => checkLeaseWrite(auth, identity, view, id));
		default:
			return checkRoot(auth, identity);
	}
}
