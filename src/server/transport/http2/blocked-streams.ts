/**
 * Raises a connection's cap in a memory pool if the streams that hold its share are blocked, although the connection itself is not. This happens
 * behind proxies. One proxy connection carries many clients, of which only some read slowly. And HAProxy stops forwarding all uploads of a client
 * while one of them has no window, so the admitted uploads can finish only together with those that wait.
 *
 * A PING distinguishes this from a slow link or a suspended client. Its ACK proves that the client has processed everything that was sent before it.
 */
import type { PoolShare } from '../../../protocol/interfaces/memory-pool.ts';

export interface BlockedStreamsPorts {
	readonly share: PoolShare;
	/** Called once per check. True if streams wait for the share, and its holders seem to leave the link unused. */
	seemsBlocked(): boolean;
	ping(): void;
}

/** Clients send an ACK ahead of the data that they have queued, so that data gets this long to follow. */
const GRACE_MILLISECONDS = 50;

export class BlockedStreams {
	readonly #ports: BlockedStreamsPorts;
	#pingedAt: number | null = null;
	#ackedAt = 0;
	/** True if the streams have seemed blocked at every check since the last PING. */
	#isSuspected = false;

	constructor(ports: BlockedStreamsPorts) {
		this.#ports = ports;
	}

	/** Null unless a PING is unacknowledged. */
	get pingedAt(): number | null {
		return this.#pingedAt;
	}

	acked(now: number): void {
		this.#pingedAt = null;
		this.#ackedAt = now;
	}

	/** The cap is then raised only after a further PING. */
	linkWasUsed(): void {
		this.#isSuspected = false;
	}

	/** Called periodically. */
	check(now: number): void {
		const { share } = this.#ports;
		const seemsBlocked = this.#ports.seemsBlocked() && share.isHeldByClient;
		this.#isSuspected &&= seemsBlocked;
		if (!seemsBlocked || this.#pingedAt !== null) {
			return;
		}
		if (!this.#isSuspected) {
			this.#isSuspected = true;
			this.#pingedAt = now;
			this.#ports.ping();
		} else if (now - this.#ackedAt >= GRACE_MILLISECONDS) {
			this.#isSuspected = false;
			share.raiseCap();
		}
	}
}
