/**
 * Protects the routes outside the v2 API while only v2 auth is enabled. No v3 user can log in then, so these routes require a v2 user with the root
 * role. It authenticates with a client certificate, with HTTP Basic, or with the token that Authenticate returns for its password.
 */

import { CODES } from '../../base/error-codes.ts';
import { ANONYMOUS, type Identity } from '../../state/auth/identity.ts';
import { isV2AuthEnabled, readUser } from '../../state/v2/auth/auth-tree.ts';
import { mayAdminister } from '../../state/v2/auth/permissions.ts';
import { type BasicCredentials, parseBasic } from '../http/basic-credentials.ts';
import type { Credentials } from './credentials.ts';
import type { AuthView } from './tokens.ts';

/**
 * What a route gives access to. `v2` is for routes that reveal v2 keys and password hashes, such as snapshots, and for the management of v3 users,
 * which would let a client become the v3 root. `v3` is for all other routes that need a permission.
 */
export type Exposure = 'v2' | 'v3';

export interface V2RootPorts {
	readonly readAuth: <T>(work: (auth: AuthView) => T) => T;
	readonly credentials: Pick<Credentials, 'verify'>;
}

/** A prefix for user names, so that a v2 user and a v3 user with the same name have separate login rate limits. */
export const V2_NAMESPACE = 'v2:';
/**
 * Like every v2 request, a token carries the password. Any member can therefore verify it, and it ends with a password change. Browsers send it as a
 * WebSocket subprotocol, which may not contain `:`, `/` or `=`.
 */
const TOKEN_PREFIX = 'v2.';
const TOKEN = /^(?:Bearer )?v2\.(.*)$/;

export class V2Root {
	readonly #isV3Open: boolean;
	readonly #ports: V2RootPorts;

	/** If `isV3Open` is true, v2 auth does not protect v3 keys, as in etcd. */
	constructor(isV3Open: boolean, ports: V2RootPorts) {
		this.#isV3Open = isV3Open;
		this.#ports = ports;
	}

	/** `authorization` is a token or an HTTP header. The caller is anonymous unless it is a v2 root, because the route may need no credentials. */
	identify(authorization: string, remoteAddress: string, done: (identity: Identity) => void): void {
		const basic = v2CredentialsIn(authorization);
		const hash = basic === null ? null : this.#ports.readAuth((auth) => (isV2Only(auth) ? hashOfRoot(auth, basic.name) : null));
		if (basic === null || hash === null) {
			done(ANONYMOUS);
			return;
		}
		const name = basic.name.toString('utf8');
		this.#ports.credentials.verify({ name: V2_NAMESPACE + name, storedHash: hash, password: basic.password, remoteAddress }, (code) =>
			done(code === CODES.ok.code ? { ...ANONYMOUS, v2Login: { name, hash } } : ANONYMOUS),
		);
	}

	/** Returns 0 or an error code. */
	check(auth: AuthView, identity: Identity, exposure: Exposure): number {
		const isAllowed = (exposure === 'v3' && this.#isV3Open) || !isV2Only(auth) || isV2Root(auth, identity);
		return isAllowed ? CODES.ok.code : CODES.v2_root_required.code;
	}
}

export function isV2Only({ view, table }: AuthView): boolean {
	return !table.enabled && isV2AuthEnabled(view);
}

export function isV2Root(auth: AuthView, { v2Login }: Identity): boolean {
	const hash = v2Login === undefined ? null : hashOfRoot(auth, Buffer.from(v2Login.name, 'utf8'));
	return hash !== null && (v2Login?.hash ?? hash) === hash;
}

export function v2IdentityOfCertificate(name: string): Identity {
	return { ...ANONYMOUS, v2Login: { name, hash: null } };
}

export function v2TokenOf({ name, password }: { readonly name: string; readonly password: string }): string {
	return TOKEN_PREFIX + Buffer.from(`${name}:${password}`, 'utf8').toString('base64url');
}

export function v2CredentialsIn(authorization: string): BasicCredentials | null {
	return parseBasic(authorization.replace(TOKEN, (_, encoded: string) => `Basic ${Buffer.from(encoded, 'base64url').toString('base64')}`));
}

/** Returns null unless the user exists and has the root role. */
function hashOfRoot({ view }: AuthView, name: Uint8Array): string | null {
	return mayAdminister(view, name) ? (readUser(view, name)?.hash ?? null) : null;
}
