/**
 * Generates seeded random steps: changes to users, roles and permissions; logins; requests from ten users, from an anonymous client and from one with
 * an invalid token; and kills and restarts of members. Steps are plain data, so a step stays valid when earlier steps are removed. comparison.ts
 * executes them.
 */
import type { SeededRandom } from '../../../src/base/random.ts';
import { KEYS, type Request, RequestMaker } from '../random-v3/requests.ts';

/** `type` is the numeric value of READ, WRITE or READWRITE. */
export type AuthRequest =
	| { readonly kind: 'auth_enable' | 'auth_disable' | 'user_list' | 'role_list' }
	/** `password` is null for a user without a password. */
	| { readonly kind: 'user_add'; readonly name: string; readonly password: string | null }
	| { readonly kind: 'user_change_password'; readonly name: string; readonly password: string }
	| { readonly kind: 'user_delete' | 'user_get'; readonly name: string }
	| { readonly kind: 'user_grant_role' | 'user_revoke_role'; readonly name: string; readonly role: string }
	| { readonly kind: 'role_add' | 'role_delete' | 'role_get'; readonly role: string }
	| { readonly kind: 'role_grant_permission'; readonly role: string; readonly type: number; readonly key: string; readonly rangeEnd: string }
	| { readonly kind: 'role_revoke_permission'; readonly role: string; readonly key: string; readonly rangeEnd: string };
/** If `isCorrect` is true, the login uses the user's current password, as far as it is known from earlier requests. */
export type LoginRequest = { readonly kind: 'authenticate'; readonly name: string; readonly isCorrect: boolean };
/** Requests about a member rather than the keyspace. */
export type MemberRequest = { readonly kind: 'member_list' | 'status' | 'alarm_list' };
export type StreamRequest =
	{ readonly kind: 'watch'; readonly key: string; readonly rangeEnd: string } | { readonly kind: 'lease_keep_alive'; readonly id: number };
export type AnyRequest = Request | AuthRequest | LoginRequest | MemberRequest | StreamRequest;

/** `at` selects one of the running members. `user` is a user name, ANONYMOUS or BAD_TOKEN_USER. */
export type Step =
	| { readonly kind: 'request'; readonly user: string; readonly at: number; readonly request: AnyRequest }
	| { readonly kind: 'kill'; readonly at: number }
	| { readonly kind: 'rejoin' };

export const ROOT = 'root';
export const USERS: readonly string[] = [ROOT, 'u1', 'u2', 'u3', 'u4', 'u5', 'u6', 'u7', 'u8', 'u9'];
/** Sends no token. */
export const ANONYMOUS = '';
/** Sends a token that was never issued. */
export const BAD_TOKEN_USER = 'stranger';
const ROLES: readonly string[] = [ROOT, 'r1', 'r2', 'r3', 'r4', 'r5', 'r6'];
const TYPES = 3;
const LEASES = 8;
const MEMBERS = 60;

export interface Kills {
	/** Number of steps between two kills. */
	readonly every: number;
	/** Number of steps that a killed member misses. */
	readonly down: number;
}

export class StepMaker {
	readonly #random: SeededRandom;
	readonly #requests: RequestMaker;
	readonly #kills: Kills;
	/** Each role uses a key with only one range end, because etcd 3.4 loses track of the others (known-differences.md, `auth-regrant`). */
	readonly #ends = new Map<string, string>();
	readonly #waiting: Step[] = [];
	#passwords = 0;
	#made = 0;

	constructor(random: SeededRandom, kills: Kills) {
		this.#random = random;
		this.#requests = new RequestMaker(random);
		this.#kills = kills;
		this.#waiting.push(...this.#setupSteps());
	}

	next(): Step {
		this.#made++;
		const phase = this.#made % this.#kills.every;
		if (phase === this.#kills.every - this.#kills.down) {
			return { kind: 'kill', at: this.#at() };
		}
		if (phase === 0) {
			return { kind: 'rejoin' };
		}
		return this.#waiting.shift() ?? this.#draw();
	}

	#setupSteps(): Step[] {
		const users = USERS.slice(1).map((name): AuthRequest => ({ kind: 'user_add', name, password: this.#password() }));
		const roles = ROLES.map((role): AuthRequest => ({ kind: 'role_add', role }));
		const grants = USERS.slice(1).map((name): AuthRequest => ({ kind: 'user_grant_role', name, role: this.#pick(ROLES.slice(1)) }));
		const permissions = Array.from({ length: 12 }, () => this.#permission());
		return [...[...users, ...roles, ...grants, ...permissions].map((request) => this.#by(ANONYMOUS, request)), ...this.#enabling(ANONYMOUS)];
	}

	/** Steps that keep authentication enabled most of the time. They recreate root, which may have been deleted while it was disabled. */
	#enabling(user: string): Step[] {
		const requests: AuthRequest[] = [
			{ kind: 'user_add', name: ROOT, password: this.#password() },
			{ kind: 'user_grant_role', name: ROOT, role: ROOT },
			{ kind: 'auth_enable' },
		];
		return requests.map((request) => this.#by(user, request));
	}

	#draw(): Step {
		const draw = this.#random.below(1_000);
		if (draw < 250) {
			return this.#by(this.#oneIn(4) ? this.#caller() : ROOT, this.#change());
		}
		if (draw < 270) {
			this.#waiting.push(...this.#enabling(this.#oneIn(2) ? ANONYMOUS : ROOT));
			return this.#by(this.#caller(), { kind: 'auth_enable' });
		}
		if (draw < 275) {
			return this.#by(this.#oneIn(2) ? this.#caller() : ROOT, { kind: 'auth_disable' });
		}
		if (draw < 330) {
			return this.#by(this.#caller(), this.#query());
		}
		if (draw < 350) {
			return this.#by(ANONYMOUS, { kind: 'authenticate', name: this.#pick(USERS), isCorrect: !this.#oneIn(4) });
		}
		if (draw < 430) {
			return this.#by(this.#caller(), this.#other());
		}
		const request = this.#requests.next();
		// Hashes of old revisions are covered by another test.
		return this.#by(this.#caller(), request.kind === 'hash_kv' ? { kind: 'hash_kv', revision: { exactly: 0 } } : withoutInvertedRanges(request));
	}

	#change(): AuthRequest {
		const name = this.#pick(USERS);
		const role = this.#pick(ROLES);
		const draw = this.#random.below(100);
		if (draw < 18) {
			return { kind: 'user_add', name, password: this.#oneIn(10) ? null : this.#password() };
		}
		if (draw < 24) {
			return { kind: 'user_delete', name };
		}
		if (draw < 32) {
			return { kind: 'user_change_password', name, password: this.#password() };
		}
		if (draw < 54) {
			return { kind: 'user_grant_role', name, role };
		}
		if (draw < 64) {
			return { kind: 'user_revoke_role', name, role };
		}
		if (draw < 72) {
			return { kind: 'role_add', role };
		}
		if (draw < 75) {
			return { kind: 'role_delete', role };
		}
		return draw < 92 ? this.#permission() : this.#revocation();
	}

	#permission(): AuthRequest {
		const role = this.#pick(ROLES.slice(1));
		const key = this.#pick(KEYS);
		return { kind: 'role_grant_permission', role, type: this.#random.below(TYPES), key, rangeEnd: this.#end(role, key) };
	}

	#revocation(): AuthRequest {
		const role = this.#pick(ROLES);
		const key = this.#pick(KEYS);
		return { kind: 'role_revoke_permission', role, key, rangeEnd: this.#oneIn(8) ? this.#pick(KEYS) : this.#end(role, key) };
	}

	#query(): AuthRequest {
		switch (this.#random.below(4)) {
			case 0:
				return { kind: 'user_get', name: this.#pick(USERS) };
			case 1:
				return { kind: 'role_get', role: this.#pick(ROLES) };
			case 2:
				return { kind: 'user_list' };
			default:
				return { kind: 'role_list' };
		}
	}

	#other(): MemberRequest | StreamRequest {
		const key = this.#pick(KEYS);
		switch (this.#random.below(7)) {
			case 0:
				return { kind: 'member_list' };
			case 1:
				return { kind: 'status' };
			case 2:
				return { kind: 'alarm_list' };
			case 3:
			case 4:
				return { kind: 'lease_keep_alive', id: 1 + this.#random.below(LEASES) };
			default:
				return { kind: 'watch', ...orderedRange({ key, rangeEnd: this.#oneIn(2) ? '' : this.#rangeEnd(key) }) };
		}
	}

	#end(role: string, key: string): string {
		const pair = JSON.stringify([role, key]);
		const end = this.#ends.get(pair) ?? this.#rangeEnd(key);
		this.#ends.set(pair, end);
		return end;
	}

	/** Draws a range end for a single key, all keys from it on, a prefix, or a range up to any other key, which may be inverted. */
	#rangeEnd(key: string): string {
		const kind = this.#random.below(8);
		if (kind < 3) {
			return '';
		}
		if (kind < 5) {
			return kind === 3 ? '\0' : `${key}\xff`;
		}
		return this.#pick(KEYS);
	}

	#by(user: string, request: AnyRequest): Step {
		return { kind: 'request', user, at: this.#at(), request };
	}

	#caller(): string {
		const draw = this.#random.below(20);
		return draw === 0 ? ANONYMOUS : draw === 1 ? BAD_TOKEN_USER : this.#pick(USERS);
	}

	#password(): string {
		this.#passwords++;
		return `password ${this.#passwords}`;
	}

	#at(): number {
		return this.#random.below(MEMBERS);
	}

	#oneIn(n: number): boolean {
		return this.#random.below(n) === 0;
	}

	#pick<T>(values: readonly T[]): T {
		return values[this.#random.below(values.length)] as T;
	}
}

/** Removes inverted ranges from a request, because etcd rejects them unpredictably (known-differences.md, `auth-upright`). */
function withoutInvertedRanges<T extends Request>(request: T): T {
	if (request.kind === 'txn') {
		const { compares, success, failure } = request;
		const pairs = compares.map((compare) => ({ ...compare, ...orderedRange(compare) }));
		return { ...request, compares: pairs, success: success.map(withoutInvertedRanges), failure: failure.map(withoutInvertedRanges) };
	}
	return 'rangeEnd' in request ? { ...request, ...orderedRange(request) } : request;
}

type Pair = { readonly key: string; readonly rangeEnd: string };

function orderedRange({ key, rangeEnd }: Pair): Pair {
	if (rangeEnd === '' || rangeEnd === '\0' || key < rangeEnd) {
		return { key, rangeEnd };
	}
	return key === rangeEnd ? { key, rangeEnd: '' } : { key: rangeEnd, rangeEnd: key };
}
