/** The settings for tokens, passwords and the audit log, built by config/auth-settings.ts. They contain paths, never secrets. */

/** The JWT signing methods that --auth-token accepts. */
export const SIGN_METHODS = [
	'RS256',
	'RS384',
	'RS512',
	'PS256',
	'PS384',
	'PS512',
	'ES256',
	'ES384',
	'ES512',
	'HS256',
	'HS384',
	'HS512',
	'EdDSA',
] as const;
export type SignMethod = (typeof SIGN_METHODS)[number];

export interface JwtSettings {
	readonly kind: 'jwt';
	/** Tokens signed with any other method are rejected. */
	readonly signMethod: SignMethod;
	/** Key file paths, empty if not set. For the HMAC (HS) methods, either file may hold the shared secret. */
	readonly publicKey: string;
	readonly privateKey: string;
	readonly ttlMs: number;
}

export interface AuthSettings {
	readonly token: { readonly kind: 'simple'; readonly ttlSeconds: number } | JwtSettings;
	readonly bcryptCost: number;
	/** A path, `stderr`, or empty to disable the audit log. */
	readonly auditLog: string;
	/** True with --client-cert-auth. A client that sends no token is authenticated as the user in its certificate's common name. */
	readonly namesByCertificate: boolean;
	/** True if each kind of auth protects only its own API, and the v2 guest role applies, as in etcd. */
	readonly v2AnonymousAccess: boolean;
}
