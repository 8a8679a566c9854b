/** Logs the status of a polling loop without flooding the log: a status appears when it changes, and then at intervals. */
import type { Logger } from '../../protocol/interfaces/logger.ts';

const REPEAT_MILLISECONDS = 30_000;

export class StatusLog {
	readonly #logger: Logger;
	#last = '';
	#loggedAt = 0;

	constructor(logger: Logger) {
		this.#logger = logger;
	}

	warn(message: string, detail: string): void {
		const now = performance.now();
		if (message + detail !== this.#last || now - this.#loggedAt >= REPEAT_MILLISECONDS) {
			this.#last = message + detail;
			this.#loggedAt = now;
			this.#logger.log('warn', message, { detail });
		}
	}
}
