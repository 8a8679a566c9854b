/**
 * JWT auth tokens, which carry the signed identity of their holder. Verification runs on another thread, so verified tokens are cached until they
 * expire. A token issued before the last change to users or roles is rejected by the auth revision check (auth/check-user.ts).
 * The methods that require root skip that check, as in etcd. A token therefore also names the version of the password that it was issued for.
 */

import { BoundedMap } from '../../base/bounded-map.ts';
import { CODES } from '../../base/error-codes.ts';
import { parseObject } from '../../base/json.ts';
import { reasonOf } from '../../base/reason.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { AuthTable } from '../../state/auth/auth-table.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { User } from '../../state/auth/operations.ts';
import { JobQueue } from './job-queue.ts';
import type { AuthView, Tokens } from './tokens.ts';

export interface JwtClaims {
	readonly username: string;
	readonly revision: number;
	/** Unix time in seconds. */
	readonly exp: number;
	/** User.credential. Absent if etcd or another program issued the token. */
	readonly credential?: number;
}

/** Signs and verifies tokens with the configured keys and algorithm. Implemented in server/transport/access/jwt-library.ts. */
export interface JwtSigner {
	/** False if this member has no signing key and can only verify. */
	readonly canSign: boolean;
	sign(claims: JwtClaims): Promise<string>;
	/** Returns the token's claims without validating their types. Returns null if the signature is invalid or the token has expired. */
	verify(token: string, unixSeconds: number): Promise<Readonly<Record<string, unknown>> | null>;
}

export interface JwtPorts {
	readonly signer: JwtSigner;
	readonly unixSeconds: () => number;
	readonly logger: Logger;
	/** Returns the current users and roles. */
	readonly table: () => AuthTable;
}

const VERIFIED_MAX = 4_096;
const VERIFYING_MAX = 256;
/** Large enough for the longest user name plus an RSA signature of about 4,096 bits. */
const TOKEN_CHARACTERS_MAX = 8_192;

interface Verified {
	readonly identity: Identity;
	readonly exp: number;
	readonly credential: number | undefined;
}

export class JwtTokens implements Tokens {
	readonly #ttlSeconds: number;
	readonly #ports: JwtPorts;
	/** The cache of verified tokens, oldest first. */
	readonly #verified = new BoundedMap<string, Verified>(VERIFIED_MAX);
	readonly #verifications = new JobQueue(VERIFYING_MAX);

	constructor(ttlSeconds: number, ports: JwtPorts) {
		this.#ttlSeconds = ttlSeconds;
		this.#ports = ports;
	}

	find(token: string, { table }: Pick<AuthView, 'table'>): Identity | number | null {
		return this.findCached(token, table);
	}

	findCached(token: string, table: AuthTable): Identity | number | null {
		const known = this.#verified.get(token);
		if (known === undefined) {
			return token.length > TOKEN_CHARACTERS_MAX ? CODES.invalid_auth_token.code : null;
		}
		if (known.exp > this.#ports.unixSeconds()) {
			return identityOf(known, table);
		}
		this.#verified.delete(token);
		return CODES.invalid_auth_token.code;
	}

	hasExpired(token: string): boolean {
		const exp = parseObject(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString())?.['exp'];
		return typeof exp !== 'number' || exp <= this.#ports.unixSeconds();
	}

	findAsync(token: string, done: (found: Identity | number) => void): void {
		const now = this.#ports.unixSeconds();
		const verification = this.#verifications.run(token.length, () => this.#ports.signer.verify(token, now));
		void verification.then((claims) => {
			if (claims === 'full') {
				done(CODES.too_many_requests.code);
				return;
			}
			const read = claims === null ? null : readClaims(claims);
			if (read === null || read.exp <= now) {
				done(CODES.invalid_auth_token.code);
				return;
			}
			const verified = { identity: { user: read.username, revision: read.revision }, exp: read.exp, credential: read.credential };
			this.#verified.set(token, verified);
			done(identityOf(verified, this.#ports.table()));
		});
	}

	issue(user: User, table: AuthTable, done: (code: number, token: string) => void): void {
		const { signer, unixSeconds, logger } = this.#ports;
		if (!signer.canSign) {
			logger.log('warn', 'cannot issue a token: this member has no signing key');
			done(CODES.auth_failed.code, '');
			return;
		}
		const exp = Math.ceil(unixSeconds() + this.#ttlSeconds);
		signer.sign({ username: user.name, revision: table.revision, exp, credential: user.credential }).then(
			(token) => done(CODES.ok.code, token),
			(error: unknown) => {
				logger.log('error', 'failed to sign a token', { error: reasonOf(error) });
				done(CODES.auth_failed.code, '');
			},
		);
	}
}

/** A lagging member has an earlier password version than the token, so only a later version invalidates the token. */
function identityOf({ identity, credential }: Verified, table: AuthTable): Identity | number {
	const isReplaced = credential !== undefined && (table.user(identity.user)?.credential ?? 0) > credential;
	return isReplaced ? CODES.invalid_auth_token.code : identity;
}

/** Returns null if a claim is missing or invalid (etcd-io/etcd#15676). */
export function readClaims({ username, revision, exp, credential }: Readonly<Record<string, unknown>>): JwtClaims | null {
	if (typeof username !== 'string' || username === '' || typeof revision !== 'number' || typeof exp !== 'number') {
		return null;
	}
	const isValid = Number.isSafeInteger(revision) && revision > 0 && Number.isFinite(exp);
	return isValid ? { username, revision, exp, ...(typeof credential === 'number' ? { credential } : {}) } : null;
}
