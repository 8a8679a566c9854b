/** Logs one kind of refused login. Any client can cause these lines, so they are rate-limited, and the next line reports how many were suppressed. */
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { truncated } from './audit-keys.ts';

/** etcd's message for a failed login. */
export const LOGIN_FAILED = 'invalid authentication was requested';
export const LOGIN_THROTTLED = 'login was throttled';

const LINES_PER_SECOND = 20;

export class LoginLog {
	readonly #message: string;
	readonly #logger: Logger;
	#second = 0;
	#lines = 0;
	#suppressed = 0;

	constructor(message: string, logger: Logger) {
		this.#message = message;
		this.#logger = logger;
	}

	/** `now` is monotonic time in seconds. */
	log({ name, remoteAddress }: { readonly name: string; readonly remoteAddress: string }, now: number): void {
		if (Math.floor(now) !== this.#second) {
			this.#second = Math.floor(now);
			this.#lines = 0;
		}
		if (this.#lines >= LINES_PER_SECOND) {
			this.#suppressed += 1;
			return;
		}
		const suppressed = this.#suppressed === 0 ? {} : { 'not-logged-before': this.#suppressed };
		this.#lines += 1;
		this.#suppressed = 0;
		this.#logger.log('warn', this.#message, { user: truncated(name), 'remote-addr': remoteAddress, ...suppressed });
	}
}
