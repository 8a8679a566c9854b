/** One direction of a relayed connection. Bytes keep their order, and a close follows the bytes before it. */
import type { Socket } from 'node:net';
import type { LinkDelay } from './link-delay.ts';

/** The measured delay. Node's timers have a resolution of one millisecond, so a 1 ms link is slower than configured. */
export interface DelayStats {
	parts: number;
	milliseconds: number;
}

interface Direction {
	readonly from: Socket;
	readonly to: Socket;
	readonly delay: LinkDelay;
	readonly stats: DelayStats;
}

interface Chunk {
	readonly arrivedAt: number;
	readonly dueAt: number;
	readonly bytes: Buffer;
}

/** Backpressure: the sender is paused once this much is buffered, as if its TCP window were full. */
const BUFFERED_BYTES_MAX = 16 * 2 ** 20;
/** How often a cut link is checked for its repair. */
const CUT_POLL_MS = 20;

export class DelayedPipe {
	readonly #direction: Direction;
	readonly #chunks: Chunk[] = [];
	#bytes = 0;
	#timer: NodeJS.Timeout | null = null;
	#isClosed = false;
	#isHeld = false;

	constructor(direction: Direction) {
		const { from, to } = direction;
		this.#direction = direction;
		// An earlier listener may have destroyed the socket to drop these bytes.
		from.on('data', (bytes: Buffer) => from.destroyed || this.#receive(bytes));
		from.on('close', () => {
			this.#isClosed = true;
			this.#schedule();
		});
		to.on('drain', () => this.#updateFlow());
		to.on('close', () => clearTimeout(this.#timer ?? undefined));
	}

	/** While a pipe is held, it reads nothing. It still delivers what it has read. */
	hold(isHeld: boolean): void {
		this.#isHeld = isHeld;
		this.#updateFlow();
	}

	#receive(bytes: Buffer): void {
		const { to, delay } = this.#direction;
		const arrivedAt = performance.now();
		const dueAt = delay.deliveryTime(arrivedAt, bytes.length);
		if (this.#chunks.length === 0 && dueAt <= arrivedAt && !delay.isCut) {
			to.write(bytes);
		} else {
			this.#chunks.push({ arrivedAt, dueAt, bytes });
			this.#bytes += bytes.length;
			this.#schedule();
		}
		this.#updateFlow();
	}

	#deliver(): void {
		const { to, delay, stats } = this.#direction;
		const now = performance.now();
		this.#timer = null;
		for (let chunk = this.#chunks[0]; chunk !== undefined && chunk.dueAt <= now && !delay.isCut; chunk = this.#chunks[0]) {
			this.#chunks.shift();
			this.#bytes -= chunk.bytes.length;
			stats.parts++;
			stats.milliseconds += now - chunk.arrivedAt;
			if (!to.destroyed) {
				to.write(chunk.bytes);
			}
		}
		this.#updateFlow();
		this.#schedule();
	}

	#schedule(): void {
		const { to, delay } = this.#direction;
		const [next] = this.#chunks;
		if (this.#timer !== null || to.destroyed) {
			return;
		}
		if (delay.isCut && (next !== undefined || this.#isClosed)) {
			this.#timer = setTimeout(() => this.#deliver(), CUT_POLL_MS);
		} else if (next !== undefined) {
			this.#timer = setTimeout(() => this.#deliver(), Math.max(0, next.dueAt - performance.now()));
		} else if (this.#isClosed) {
			to.destroySoon();
		}
	}

	#updateFlow(): void {
		const { from, to } = this.#direction;
		if (this.#isHeld || this.#bytes + to.writableLength >= BUFFERED_BYTES_MAX) {
			from.pause();
		} else {
			from.resume();
		}
	}
}
