/** The tokens of the simulated clients. All clients of one user share a token, and that user logs in again when a member rejects it. */
import { CODES } from '../../src/base/error-codes.ts';
import { etcdserverpb } from '../../src/protocol/etcdpb/generated/messages.js';
import type { ClientWorld } from './client.ts';
import type { Dice } from './dice.ts';
import { MILLISECOND } from './timeline.ts';

const { AuthenticateRequest, AuthenticateResponse } = etcdserverpb;

/** `app` may use all keys while it has its role. The empty name stands for a client without credentials. */
export type User = 'root' | 'app' | '';

export interface AuthCounts {
	authChanges: number;
	logins: number;
	tokensRejected: number;
}

type LoginWorld = Pick<ClientWorld, 'timeline' | 'reachable' | 'processOf'> & { readonly counts: { readonly auth: AuthCounts } };

export const PASSWORD = 'password';
const LOGIN_INTERVAL_MIN = 200 * MILLISECOND;

export class Logins {
	readonly #world: LoginWorld;
	readonly #dice: Dice;
	readonly #tokens = new Map<User, string>();
	readonly #nextLoginAt = new Map<User, number>();

	constructor(world: LoginWorld, dice: Dice) {
		this.#world = world;
		this.#dice = dice;
	}

	tokenOf(user: User): string | null {
		return this.#tokens.get(user) ?? null;
	}

	/** Returns the metadata of a call that starts now. */
	metadataOf(user: User): (name: string) => string | null {
		const token = this.tokenOf(user);
		return (name) => (name === 'token' ? token : null);
	}

	/** Must be called with the error text of every failed call. */
	failed(user: User, errorText: string): void {
		const { timeline, counts } = this.#world;
		const isRejected = errorText.includes(CODES.invalid_auth_token.text);
		counts.auth.tokensRejected += isRejected ? 1 : 0;
		const isMissing = [CODES.user_empty, CODES.permission_denied].some(({ text }) => errorText.includes(text)) && !this.#tokens.has(user);
		if (user !== '' && (isRejected || isMissing) && timeline.now >= (this.#nextLoginAt.get(user) ?? 0)) {
			this.#nextLoginAt.set(user, timeline.now + LOGIN_INTERVAL_MIN);
			this.#logIn(user);
		}
	}

	#logIn(user: User): void {
		const process = this.#world.processOf(this.#dice.pick(this.#world.reachable));
		const request = AuthenticateRequest.encode({ name: user, password: PASSWORD }).finish();
		const respond = (_status: number, _errorText: string, response: Uint8Array | null): void => {
			if (response !== null) {
				this.#world.counts.auth.logins++;
				this.#tokens.set(user, AuthenticateResponse.decode(response).token);
			}
		};
		process?.request(this.#dice.below(process.api.length), '/etcdserverpb.Auth/Authenticate', request, respond, '');
	}
}
