/** The interface of an auth token provider. simple-tokens.ts and jwt-tokens.ts implement it. */

import type { ReadView } from '../../base/engine.ts';
import type { AuthTable } from '../../state/auth/auth-table.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { User } from '../../state/auth/operations.ts';

export interface AuthView {
	readonly view: ReadView;
	/** The users and roles as of `view`. */
	readonly table: AuthTable;
}

export interface Tokens {
	/** Like `find`, but uses only the cached users and roles in `table`. Returns null if the lookup needs to read the store. */
	findCached(token: string, table: AuthTable): Identity | number | null;
	/** Returns the token's identity or an error code. Returns null if the token must be checked with `findAsync`. */
	find(token: string, auth: AuthView): Identity | number | null;
	/** Resolves a token for which `find` returned null. */
	findAsync(token: string, done: (found: Identity | number) => void): void;
	/** Issues a token to a user whose password was verified against `table`. */
	issue(user: User, table: AuthTable, done: (code: number, token: string) => void): void;
	/** For a token that was verified earlier, and for which `find` now returns null. Absent if that cannot happen. */
	hasExpired?(token: string): boolean;
}
