/**
 * Identifies the caller of an RPC by its token or by the common name of its client certificate, as etcd does. No caller has a v3 user while auth is
 * disabled. Users and roles are cached until the applied index changes, so authentication usually needs no read transaction.
 */

import { CODES } from '../../base/error-codes.ts';
import type { RpcPeer } from '../../protocol/interfaces/rpc-engine.ts';
import { type AuthTable, NO_AUTH } from '../../state/auth/auth-table.ts';
import { checkKnown, checkRoot } from '../../state/auth/check-user.ts';
import { ANONYMOUS, ANY_REVISION, type Identity } from '../../state/auth/identity.ts';
import type { AuthView, Tokens } from './tokens.ts';
import { isV2Only, type V2Root, v2CredentialsIn, v2IdentityOfCertificate } from './v2-root.ts';

export type AuthReader = <T>(work: (auth: AuthView) => T) => T;

/** A token that is issued during a migration consists of this cluster's token, this character, and the token of the etcd cluster. */
export const SOURCE_TOKEN_SEPARATOR = '~';

const BEARER = 'Bearer ';

export class Callers {
	readonly #tokens: Tokens;
	readonly #readAuth: AuthReader;
	readonly #v2Root: V2Root;
	readonly #identify = (auth: AuthView): Identity | number | null => this.#identifyAt(auth);
	readonly #worker: { readonly applied: number };
	/** The applied index just before the store was last read. `#table` is at least as recent as this index. */
	#cachedAtIndex = -1;
	#table = NO_AUTH;
	#isV2Only = false;
	/** The credentials of the current request. They are stored in fields to avoid allocating a closure per request. */
	#token: string | null = null;
	#certificateName: string | null = null;

	constructor(tokens: Tokens, readAuth: AuthReader, worker: { readonly applied: number }, v2Root: V2Root) {
		this.#v2Root = v2Root;
		this.#tokens = tokens;
		this.#worker = worker;
		this.#readAuth = readAuth;
	}

	get isAuthEnabled(): boolean {
		return this.table.enabled;
	}

	/** True if v3 auth or v2 auth is enabled. */
	get isAnyAuthEnabled(): boolean {
		return this.table.enabled || this.#isV2Only;
	}

	/** Reads the users and roles again. The store can be slightly ahead of the applied index that this worker knows. */
	refresh(): AuthTable {
		this.#cachedAtIndex = this.#worker.applied;
		this.#readAuth((auth) => this.#remember(auth));
		return this.#table;
	}

	get table(): AuthTable {
		return this.#worker.applied === this.#cachedAtIndex ? this.#table : this.refresh();
	}

	/** Returns the identity or an error code, or null if the token needs an asynchronous check. */
	identify(peer: RpcPeer): Identity | number | null {
		const token = tokenOf(peer);
		const found = this.#identifyOwn(token === null ? null : ownPartOf(token), peer.certificateName);
		if (this.#isV2Only && found === ANONYMOUS) {
			return identifyForV2(token, peer.certificateName);
		}
		return found === null || token === null ? found : withSourceToken(found, token);
	}

	#identifyOwn(token: string | null, certificateName: string | null): Identity | number | null {
		this.#token = token;
		this.#certificateName = certificateName;
		if (this.#token === null && this.#certificateName === null) {
			return ANONYMOUS;
		}
		const { applied } = this.#worker;
		if (applied === this.#cachedAtIndex) {
			const found = this.#identifyBy(this.#table);
			if (found !== null) {
				return found;
			}
		}
		const found = this.#readAuth(this.#identify);
		this.#cachedAtIndex = applied;
		return found;
	}

	/** True if the caller's token, which was verified earlier, has expired since. */
	hasExpired(peer: RpcPeer): boolean {
		return this.#tokens.hasExpired?.(ownPartOf(tokenOf(peer) ?? '')) ?? false;
	}

	/** Identifies the caller after `identify` has returned null. */
	identifyAsync(peer: RpcPeer, done: (found: Identity | number) => void): void {
		const token = tokenOf(peer) ?? '';
		if (this.#isV2Only) {
			this.#v2Root.identify(token, peer.remoteAddress, done);
		} else {
			this.#tokens.findAsync(ownPartOf(token), (found) => done(withSourceToken(found, token)));
		}
	}

	/** Identifies the holder of a token that was not sent as gRPC metadata, such as a token in an HTTP header. */
	identifyToken(whole: string, done: (found: Identity | number) => void): void {
		const token = ownPartOf(whole);
		const found = this.#readAuth((auth) => (auth.table.enabled ? this.#tokens.find(token, auth) : ANONYMOUS));
		if (found === null) {
			this.#tokens.findAsync(token, done);
		} else {
			done(found);
		}
	}

	#remember(auth: AuthView): void {
		this.#table = auth.table;
		this.#isV2Only = isV2Only(auth);
	}

	#identifyAt(auth: AuthView): Identity | number | null {
		const { table } = auth;
		this.#remember(auth);
		return table.enabled && this.#token !== null ? this.#tokens.find(this.#token, auth) : this.#identifyBy(table);
	}

	#identifyBy(table: AuthTable): Identity | number | null {
		if (!table.enabled) {
			return ANONYMOUS;
		}
		if (this.#token !== null) {
			return this.#tokens.findCached(this.#token, table);
		}
		return this.#certificateName === null
			? CODES.invalid_auth_token.code
			: { user: this.#certificateName, revision: ANY_REVISION, isCertificate: true };
	}
}

/** Returns the identity if it satisfies `rule`, and otherwise an error code. */
export function authorize(readAuth: AuthReader, found: Identity | number, rule: 'known' | 'root'): Identity | number {
	const check = rule === 'root' ? checkRoot : checkKnown;
	if (typeof found === 'number') {
		return found;
	}
	const code = readAuth(({ table }) => check(table, found));
	return code === CODES.ok.code ? found : code;
}

/** Returns null if a password must be verified. */
function identifyForV2(token: string | null, certificateName: string | null): Identity | null {
	if (token !== null && v2CredentialsIn(token) !== null) {
		return null;
	}
	return certificateName === null ? ANONYMOUS : v2IdentityOfCertificate(certificateName);
}

function ownPartOf(token: string): string {
	const at = token.indexOf(SOURCE_TOKEN_SEPARATOR);
	return at === -1 ? token : token.slice(0, at);
}

/** A JWT is also its own source token, because the source may trust the same key. Unlike a simple token, it has two dots. */
function withSourceToken(found: Identity | number, token: string): Identity | number {
	const at = token.indexOf(SOURCE_TOKEN_SEPARATOR);
	const hasNone = at === -1 && token.indexOf('.') === token.lastIndexOf('.');
	return hasNone || typeof found === 'number' || found === ANONYMOUS ? found : { ...found, sourceToken: token.slice(at + 1) };
}

export function tokenOf(peer: RpcPeer): string | null {
	const token = peer.metadata('token') ?? peer.metadata('authorization');
	return token?.startsWith(BEARER) === true ? token.slice(BEARER.length) : token;
}
