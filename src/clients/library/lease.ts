/**
 * Leases that renew themselves (keepalive) and report their loss before the server can expire them. The client measures the TTL from the time it sent
 * the last successful renewal, so its deadline is always earlier than the server's.
 */

import { Backoff, wait } from './backoff.ts';
import { LeaseLostError } from './errors.ts';
import { type ClientPorts, type RequestOptions, type Requests, TIMER_MILLISECONDS_MAX } from './requests.ts';
import { GRPC, RpcError } from './rpc-error.ts';
import { ClosedError, type Span } from './scope.ts';
import { numberOf } from './wire.ts';

/** Fractions of the TTL: the renewal interval, and the safety margin before expiry at which the lease counts as lost. */
const RENEW_AFTER = 1 / 3;
const MARGIN = 1 / 10;
const TTL_SECONDS_MAX = 9_000_000_000;
const GRANTS_MAX = 3;

export class Lease implements AsyncDisposable {
	readonly id: bigint;
	/** The TTL that the server granted, which may be longer than requested. */
	readonly ttlSeconds: number;
	/** Aborts when the lease is lost or about to expire, after which its keys may disappear. Revoking the lease does not abort the signal. */
	readonly signal: AbortSignal;
	readonly #lost = new AbortController();
	readonly #ports: ClientPorts;
	readonly #span: Span;
	#renewed: Timestamp;
	#timer: ReturnType<typeof setTimeout> | undefined;

	private constructor(ports: ClientPorts, id: bigint, ttlSeconds: number, sent: Timestamp) {
		this.id = id;
		this.ttlSeconds = ttlSeconds;
		this.signal = this.#lost.signal;
		this.#ports = ports;
		this.#renewed = sent;
		this.#span = ports.scope.begin();
		this.#span.signal.addEventListener('abort', () => this.#ended());
		this.#armExpiryTimer();
		void this.#keepAlive();
	}

	static async grant(ports: ClientPorts, ttlSeconds: number, options: RequestOptions): Promise<Lease> {
		for (let attempt = 1; ; attempt++) {
			const sent = now();
			const { id, ttlSeconds: granted } = await grant(ports.requests, ttlSeconds, options);
			// After a slow or retried grant, much of the TTL may already have elapsed. Renew the lease to restart the TTL.
			const isFresh = since(sent) < RENEW_AFTER * granted * 1_000;
			const began = isFresh ? sent : await renew(ports.requests, id, options);
			if (began !== null || attempt === GRANTS_MAX) {
				return new Lease(ports, id, granted, began ?? sent);
			}
		}
	}

	/** The time left until the lease counts as lost, or 0 once it is lost or revoked. It keeps decreasing while this process is suspended. */
	get remainingMs(): number {
		return this.#span.signal.aborted ? 0 : Math.max(0, this.ttlSeconds * 1_000 * (1 - MARGIN) - since(this.#renewed));
	}

	/** Revokes the lease and deletes its keys. */
	async revoke(options: RequestOptions = {}): Promise<void> {
		this.#span.end();
		await revoke(this.#ports.requests, this.id, options);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.revoke();
	}

	/** Stops the renewals and aborts `signal` once `check` returns a cause. `check` receives a signal that aborts when the lease ends. */
	static loseWhen(lease: Lease, check: (ended: AbortSignal) => Promise<string>): void {
		void check(lease.#span.signal).then((why) => lease.#lose(why));
	}

	async #keepAlive(): Promise<void> {
		const { signal } = this.#span;
		const everyMs = Math.min(TIMER_MILLISECONDS_MAX, this.ttlSeconds * 1_000 * RENEW_AFTER);
		const backoff = new Backoff();
		let pause = everyMs;
		while (!signal.aborted) {
			await wait(pause, signal).catch(() => {});
			const sent = now();
			try {
				const timeoutMs = Math.max(1, Math.min(everyMs / 2, this.remainingMs));
				const { TTL } = await this.#ports.transport.call('Lease/LeaseKeepAlive', { ID: String(this.id) }, { signal, timeoutMs });
				if (numberOf(TTL) <= 0) {
					this.#lose('it has expired or was revoked');
					return;
				}
				this.#renewed = sent;
				this.#armExpiryTimer();
				backoff.reset();
				pause = everyMs;
			} catch {
				// Retry after any error, until the expiry timer declares the lease lost.
				pause = Math.min(backoff.next(), everyMs / 2);
			}
		}
	}

	#armExpiryTimer(): void {
		clearTimeout(this.#timer);
		if (this.#span.signal.aborted) {
			return;
		}
		const left = this.remainingMs;
		const act = (): void => (this.remainingMs > 0 ? this.#armExpiryTimer() : this.#lose(`it could not be renewed within ${this.ttlSeconds} s`));
		this.#timer = setTimeout(act, Math.min(left + 1, TIMER_MILLISECONDS_MAX));
	}

	#lose(why: string): void {
		if (!this.#span.signal.aborted) {
			this.#lost.abort(new LeaseLostError(`lease ${this.id.toString(16)} was lost: ${why}`));
			this.#span.end();
		}
	}

	#ended(): void {
		clearTimeout(this.#timer);
		if (this.#span.signal.reason instanceof ClosedError) {
			this.#lost.abort(new LeaseLostError(`lease ${this.id.toString(16)} was lost: the client is closed`));
		}
	}
}

/** Grants a lease without renewing it. The client chooses the ID, which makes the request idempotent. */
export async function grant(
	requests: Requests,
	ttlSeconds: number,
	options: RequestOptions,
): Promise<{ readonly id: bigint; readonly ttlSeconds: number }> {
	if (!Number.isSafeInteger(ttlSeconds) || ttlSeconds < 1 || ttlSeconds > TTL_SECONDS_MAX) {
		throw new TypeError(`ttlSeconds must be an integer from 1 to ${TTL_SECONDS_MAX}, got ${ttlSeconds}`);
	}
	const [random = 0n] = crypto.getRandomValues(new BigUint64Array(1));
	const id = (random >> 1n) + 1n;
	try {
		const { TTL } = await requests.repeatable('Lease/LeaseGrant', { ID: String(id), TTL: ttlSeconds }, options);
		return { id, ttlSeconds: numberOf(TTL) };
	} catch (error) {
		if (error instanceof RpcError && error.message === 'etcdserver: lease already exists') {
			return { id, ttlSeconds };
		}
		throw error;
	}
}

/** Returns the time at which the renewal was sent, or null if the lease no longer exists. */
async function renew(requests: Requests, id: bigint, options: RequestOptions): Promise<Timestamp | null> {
	const sent = now();
	const { TTL } = await requests.repeatable('Lease/LeaseKeepAlive', { ID: String(id) }, options);
	return numberOf(TTL) > 0 ? sent : null;
}

/** Revokes the lease. It is not an error if the lease no longer exists. */
export async function revoke(requests: Requests, id: bigint, options: RequestOptions): Promise<void> {
	try {
		await requests.repeatable('Lease/LeaseRevoke', { ID: String(id) }, options);
	} catch (error) {
		if (!(error instanceof RpcError) || error.code !== GRPC.notFound) {
			throw error;
		}
	}
}

/** Holds two clock readings, because the monotonic clock stops while the machine sleeps, and the wall clock can be set back. */
interface Timestamp {
	readonly monotonic: number;
	readonly wall: number;
}

function now(): Timestamp {
	return { monotonic: performance.now(), wall: Date.now() };
}

function since({ monotonic, wall }: Timestamp): number {
	return Math.max(performance.now() - monotonic, Date.now() - wall);
}
