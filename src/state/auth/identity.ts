/**
 * The identity on whose behalf a request is made. An API worker derives it from the caller's token or certificate. It is replicated in the command's
 * envelope (header), so that every member can authorize the command (check.ts). It contains no permissions.
 */
import { UINT48_MAX } from '../../base/uint48.ts';

export interface Identity {
	/** Empty for an unauthenticated caller. */
	readonly user: string;
	/** The latest auth revision at which the identity is known to be valid. For a JWT, that is when it was issued. 0 for an unauthenticated caller. */
	readonly revision: number;
	/**
	 * The version of the user's password (User.credential), unless the caller presented a JWT or a certificate. The identity is also valid at later
	 * revisions that have this version. It is not replicated, so only API workers apply that rule.
	 */
	readonly credential?: number | undefined;
	/** True if `user` comes from a verified client certificate, in which case the user may not exist. This flag is not replicated. */
	readonly isCertificate?: true;
	/** The user's token for the etcd cluster, if the user logged in during a migration. It is not replicated. */
	readonly sourceToken?: string;
	/** The caller's v2 user, while only v2 auth is enabled. `hash` is that of the verified password, or null for a certificate. It is not replicated. */
	readonly v2Login?: { readonly name: string; readonly hash: string | null };
}

/** The revision of a certificate's identity, which no change of users or roles outdates. It is the largest that a command's envelope can hold. */
export const ANY_REVISION = UINT48_MAX;

export const ANONYMOUS: Identity = { user: '', revision: 0 };

/**
 * The member's own identity, for commands that it issues itself, such as lease expiry and alarms. It is compared by reference, so no name in a token
 * or certificate can impersonate it. In the command envelope, it is encoded as a dedicated flag (protocol/command.ts).
 */
export const MEMBER_IDENTITY: Identity = { user: '', revision: 0 };
