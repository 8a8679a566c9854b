/**
 * Measures the traffic of one API worker's busiest client connection. A connection stays on one worker, so more workers cannot divide the work of a
 * single connection. Bytes stand for that work better than requests do, because they also cover lists and watch events.
 */
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { Traffic } from '../../protocol/thread-messages.ts';

export interface CountingSocket {
	readonly bytesRead: number;
	readonly bytesWritten: number;
	readonly destroyed: boolean;
	once(event: 'close', listener: () => void): unknown;
}

/** Long enough that each of several connections with slow lists has some traffic. */
const WINDOW_MILLISECONDS = 3_000;

export class ConnectionTraffic {
	/** The bytes that each open socket had transferred when the current window began. */
	readonly #open = new Map<CountingSocket, number>();
	/** The bytes that sockets transferred in the current window before they closed. */
	#closedBytes = 0;
	#windowBegan = 0;
	#latest: Traffic = { bytesPerSecond: 0, busiestBytesPerSecond: 0 };

	/** May be called again for the same socket. */
	track(socket: CountingSocket): void {
		if (!this.#open.has(socket) && !socket.destroyed) {
			this.#open.set(socket, 0);
			socket.once('close', () => {
				this.#closedBytes += bytesOf(socket) - (this.#open.get(socket) ?? 0);
				this.#open.delete(socket);
			});
		}
	}

	/** Returns the rates of the last complete window. `now` is from performance.now(). */
	sample(now: number): Traffic {
		if (now - this.#windowBegan >= WINDOW_MILLISECONDS) {
			let all = this.#closedBytes;
			let busiest = 0;
			for (const [socket, before] of this.#open) {
				const bytes = bytesOf(socket);
				all += bytes - before;
				busiest = Math.max(busiest, bytes - before);
				this.#open.set(socket, bytes);
			}
			const seconds = (now - this.#windowBegan) / MILLISECONDS_PER_SECOND;
			this.#latest = { bytesPerSecond: all / seconds, busiestBytesPerSecond: busiest / seconds };
			this.#closedBytes = 0;
			this.#windowBegan = now;
		}
		return this.#latest;
	}
}

function bytesOf({ bytesRead, bytesWritten }: CountingSocket): number {
	return bytesRead + bytesWritten;
}
