/**
 * etcd's "simple" auth tokens: 16 secret random letters, followed by the index of the log entry that issued the token. Every member stores a hash of
 * the letters. Each use renews the token, but only on the member that receives the request. On a member where the token has never been used, the TTL
 * runs from the time of issue. Tokens issued before this member started are invalid, as in etcd after a restart.
 */

import { BoundedMap } from '../../base/bounded-map.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND } from '../../protocol/command.ts';
import { decodeTokenAssigned, encodeTokenAssignment } from '../../protocol/etcdpb/auth-codec.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { Times } from '../../runtime/shared-limits/replicas.ts';
import type { WorkerGroup } from '../../runtime/shared-limits/worker-group.ts';
import type { AuthTable } from '../../state/auth/auth-table.ts';
import { loggedIn } from '../../state/auth/check-user.ts';
import { type Identity, MEMBER_IDENTITY } from '../../state/auth/identity.ts';
import type { User } from '../../state/auth/operations.ts';
import { readToken, type TokenRecord } from '../../state/auth/token-tree.ts';
import type { AuthView, Tokens } from './tokens.ts';

export interface SimpleTokenPorts {
	readonly worker: ApiWorker;
	/** Runs a function against the current state of the store. */
	readonly readAuth: <T>(work: (auth: AuthView) => T) => T;
	/** Returns `count` cryptographically random letters. */
	readonly randomLetters: (count: number) => string;
	readonly sha256: (text: string) => Uint8Array;
	/** Monotonic time in seconds. */
	readonly now: () => number;
	readonly later: (milliseconds: number, work: () => void) => void;
	readonly workers: WorkerGroup;
}

const LETTERS = 16;
const TOKEN_FORMAT = /^([A-Za-z]{16})\.([1-9][0-9]{0,15})$/;
const CACHED_MAX = 65_536;
/** The TTL is divided into this many steps. A token may outlive its TTL by one step. */
const STEPS = 16;
/** Maximum number of requests that may wait for this member to apply the log entry that issued their token. */
const AWAITED_MAX = 1_024;

interface CachedToken {
	readonly index: number;
	identity: Identity;
	/** The auth table's change count at the last lookup. If the count has changed since, the token may have been revoked. */
	changes: number;
	deadline: number;
}

export class SimpleTokens implements Tokens {
	readonly #ttlSeconds: number;
	readonly #ports: SimpleTokenPorts;
	/** Cached tokens, in the order in which they were added. */
	readonly #cache = new BoundedMap<string, CachedToken>(CACHED_MAX);
	/**
	 * The applied index at each recent TTL step, oldest first. A token whose index is at most #steps[0] was issued over a TTL ago or before startup.
	 */
	readonly #steps: number[] = [];
	/** The deadlines of the tokens that any API worker has seen, keyed by entry index. */
	readonly #deadlines: Times;
	#awaited = 0;

	constructor(ttlSeconds: number, ports: SimpleTokenPorts) {
		this.#ttlSeconds = ttlSeconds;
		this.#ports = ports;
		this.#deadlines = ports.workers.times('tokens', CACHED_MAX);
	}

	/** Must be called after the worker has started. */
	start(): void {
		this.#steps.push(this.#ports.worker.applied);
		this.#step();
	}

	findCached(token: string, table: AuthTable): Identity | null {
		const cached = this.#cache.get(token);
		const now = this.#ports.now();
		if (cached === undefined || cached.changes !== table.changes || cached.deadline <= now) {
			return null;
		}
		this.#renew(cached, now);
		return cached.identity;
	}

	find(token: string, auth: AuthView): Identity | number | null {
		const now = this.#ports.now();
		const cached = this.#cache.get(token);
		if (cached === undefined || cached.deadline <= now) {
			return this.#findUnknown(token, auth, now);
		}
		if (cached.changes !== auth.table.changes) {
			const found = this.#lookUp(token, auth);
			if (found === null) {
				this.#cache.delete(token);
				return CODES.invalid_auth_token.code;
			}
			cached.identity = loggedIn(auth.table, found.user);
			cached.changes = auth.table.changes;
		}
		this.#renew(cached, now);
		return cached.identity;
	}

	/** A valid token was committed before its holder received it, so a member that has caught up and lacks the token can reject it. */
	findAsync(token: string, done: (found: Identity | number) => void): void {
		if (this.#awaited >= AWAITED_MAX) {
			done(CODES.too_many_requests.code);
			return;
		}
		this.#awaited += 1;
		this.#ports.worker.awaitLinearizable((code) => {
			this.#awaited -= 1;
			const found = this.#ports.readAuth((auth) => this.find(token, auth));
			done(found ?? (code === CODES.ok.code ? CODES.invalid_auth_token.code : code));
		});
	}

	issue(user: User, _table: unknown, done: (code: number, token: string) => void): void {
		const { worker, randomLetters, sha256 } = this.#ports;
		const letters = randomLetters(LETTERS);
		const body = encodeTokenAssignment({ user: user.name, credential: user.credential, hash: sha256(letters) });
		const assigned = (code: number, response: Uint8Array): void => {
			done(code, code === CODES.ok.code ? `${letters}.${decodeTokenAssigned(response)}` : '');
		};
		worker.propose(COMMAND_KIND.auth_token_assign, body, assigned, MEMBER_IDENTITY);
	}

	#findUnknown(token: string, auth: AuthView, now: number): Identity | number | null {
		const index = indexOf(token);
		const deadline = this.#deadlines.get(String(index));
		if (index === null || (deadline === null ? index <= (this.#steps[0] ?? 0) : deadline <= now)) {
			return CODES.invalid_auth_token.code;
		}
		const found = this.#lookUp(token, auth);
		if (found === null) {
			return index > this.#ports.worker.applied ? null : CODES.invalid_auth_token.code;
		}
		const identity = loggedIn(auth.table, found.user);
		const cached = { identity, index, changes: auth.table.changes, deadline: now };
		this.#renew(cached, now);
		this.#cache.set(token, cached);
		return identity;
	}

	/** Moves the deadline to one TTL plus one step from now. The extra step lets most uses skip notifying the other workers. */
	#renew(cached: CachedToken, now: number): void {
		if (cached.deadline < now + this.#ttlSeconds) {
			cached.deadline = now + this.#ttlSeconds * (1 + 1 / STEPS);
			this.#deadlines.advance(String(cached.index), cached.deadline);
		}
	}

	#lookUp(token: string, { view }: AuthView): TokenRecord | null {
		const found = readToken(view, this.#ports.sha256(token.slice(0, LETTERS)));
		return found?.index === indexOf(token) ? found : null;
	}

	#step(): void {
		this.#ports.later((this.#ttlSeconds * MILLISECONDS_PER_SECOND) / STEPS, () => {
			this.#steps.push(this.#ports.worker.applied);
			if (this.#steps.length > STEPS + 1) {
				this.#steps.shift();
			}
			this.#evictExpired();
			this.#step();
		});
	}

	#evictExpired(): void {
		const now = this.#ports.now();
		for (const [token, { deadline }] of this.#cache) {
			if (deadline <= now) {
				this.#cache.delete(token);
			}
		}
	}
}

function indexOf(token: string): number | null {
	const index = TOKEN_FORMAT.exec(token)?.[2];
	return index === undefined ? null : Number(index);
}
