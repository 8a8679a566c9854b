/** Browser access rules: the Host allowlist and CORS origins. net/listeners/origin-rules.ts enforces them. */

export interface AccessSettings {
	/** Allowed Host headers (--host-whitelist) in lowercase, or `*`. If empty, Host is checked only for browser requests. */
	readonly hosts: readonly string[];
	/** The hosts of this member's advertised client URLs. */
	readonly ownHosts: readonly string[];
	/** Allowed origins (--cors) as browsers send them, or `*` for any. */
	readonly origins: readonly string[];
}

export const ANY = '*';
