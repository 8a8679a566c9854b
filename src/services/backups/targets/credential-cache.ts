/** Caches temporary S3 credentials, and refreshes them before they expire. It has no timer: an unused cache sends no requests. */
import type { IssuedCredentials } from './credential-service.ts';
import type { Credentials } from './credentials.ts';

export interface CachePorts {
	readonly request: () => Promise<IssuedCredentials>;
	/** Milliseconds since the Unix epoch. */
	readonly now: () => number;
}

interface Cached {
	readonly credentials: Credentials;
	/** From this time on, the credentials are refreshed in the background, so a slow or failing service does not delay S3 requests. */
	readonly refreshAt: number;
	/** From this time on, the credentials could expire before a request reaches S3, so callers wait for new ones. */
	readonly usableUntil: number;
}

/** Both margins are measured back from the expiry, and shrink for short-lived credentials. */
const REFRESH_MARGIN_MILLISECONDS = 600_000;
const EXPIRY_MARGIN_MILLISECONDS = 60_000;
/** The pause after a failed refresh. Without it, every S3 request would query the failing service. */
const BACKOFF_MILLISECONDS = 5_000;

export class CredentialCache {
	readonly #ports: CachePorts;
	#cached: Cached | null = null;
	/** The refresh in progress, or the last one if it failed. Concurrent callers share it. */
	#refresh: Promise<Credentials> | null = null;
	#failedAt: number | null = null;

	constructor(ports: CachePorts) {
		this.#ports = ports;
	}

	get(): Promise<Credentials> {
		const now = this.#ports.now();
		const cached = this.#cached;
		if (cached !== null && now < cached.refreshAt) {
			return Promise.resolve(cached.credentials);
		}
		// The absolute value keeps the pause short if the clock is set back.
		if (this.#refresh === null || (this.#failedAt !== null && Math.abs(now - this.#failedAt) >= BACKOFF_MILLISECONDS)) {
			this.#refresh = this.#startRefresh();
		}
		return cached !== null && now < cached.usableUntil ? Promise.resolve(cached.credentials) : this.#refresh;
	}

	discard(credentials: Credentials): void {
		if (this.#cached?.credentials === credentials) {
			this.#cached = null;
		}
	}

	#startRefresh(): Promise<Credentials> {
		this.#failedAt = null;
		const refresh = this.#ports.request().then(({ credentials, expiresAt }) => {
			const lifetime = expiresAt - this.#ports.now();
			const refreshAt = expiresAt - Math.min(REFRESH_MARGIN_MILLISECONDS, lifetime / 2);
			this.#cached = { credentials, refreshAt, usableUntil: expiresAt - Math.min(EXPIRY_MARGIN_MILLISECONDS, lifetime / 4) };
			this.#refresh = null;
			return credentials;
		});
		// Callers receive the error from `#refresh` once the cached credentials are no longer usable.
		refresh.catch(() => {
			this.#failedAt = this.#ports.now();
		});
		return refresh;
	}
}
