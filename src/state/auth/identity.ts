/**
 * The identity on whose behalf a request is made. An API worker derives it from the caller's token or certificate. It is replicated in the command's
 * envelope (header), so that every member can authorize the command (check.ts). It contains no permissions.
 */

export interface Identity {
	/** Empty for an unauthenticated caller. */
	readonly user: string;
	/** The auth revision when the token was issued (JWT) or when the request arrived. 0 for an unauthenticated caller. */
	readonly revision: number;
	/** True if `user` comes from a verified client certificate, in which case the user may not exist. This flag is not replicated. */
	readonly isCertificate?: true;
	/** The user's token for the etcd cluster, if the user logged in during a migration. It is not replicated. */
	readonly sourceToken?: string;
}

export const ANONYMOUS: Identity = { user: '', revision: 0 };

/**
 * The member's own identity, for commands that it issues itself, such as lease expiry and alarms. It is compared by reference, so no name in a token
 * or certificate can impersonate it. In the command envelope, it is encoded as a dedicated flag (protocol/command.ts).
 */
export const MEMBER_IDENTITY: Identity = { user: '', revision: 0 };
