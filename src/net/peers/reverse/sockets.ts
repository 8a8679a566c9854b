/** Supplies HTTP requests to a peer that this member cannot dial with the connections that the peer has opened for them (dialer.ts). */
import type { Duplex } from 'node:stream';

const WAITING_MAX = 64;

export class ReverseSockets {
	#spare: Duplex | null = null;
	/** Oldest first. */
	readonly #waiting = new Set<(socket: Duplex | null) => void>();

	add(socket: Duplex): void {
		const [oldest] = this.#waiting;
		if (oldest !== undefined) {
			oldest(socket);
			return;
		}
		this.#spare?.destroy();
		this.#spare = socket;
		socket.once('end', () => socket.destroy());
	}

	/** Resolves with null if no connection arrives in time, or if too many requests are waiting. */
	take(timeoutMilliseconds: number): Promise<Duplex | null> {
		const spare = this.#spare?.destroyed === false ? this.#spare : null;
		this.#spare = null;
		if (spare !== null || this.#waiting.size >= WAITING_MAX) {
			return Promise.resolve(spare);
		}
		return new Promise((resolve) => {
			const finish = (socket: Duplex | null): void => {
				clearTimeout(timer);
				this.#waiting.delete(finish);
				resolve(socket);
			};
			const timer = setTimeout(finish, timeoutMilliseconds, null);
			this.#waiting.add(finish);
		});
	}

	clear(): void {
		this.#spare?.destroy();
		for (const finish of this.#waiting) {
			finish(null);
		}
	}
}
