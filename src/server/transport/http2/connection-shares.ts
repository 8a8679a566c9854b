/** Reports the state of one HTTP/2 connection to its shares of the memory pools: which side is the slow one, and whether only its streams are blocked. */
import type { MemoryPools } from '../../../protocol/interfaces/memory-pool.ts';
import { BlockedStreams } from './blocked-streams.ts';
import type { H2Outbox } from './outbox.ts';

export interface SharesPorts {
	readonly pools: MemoryPools;
	readonly socket: object;
	readonly outbox: H2Outbox;
	/** True while received data waits for a time slice. It may contain both uploads and window updates. */
	hasUnreadInput(): boolean;
	/** The data of refused uploads reaches no account of the share, but occupies the link all the same. */
	discardedFrames(): number;
}

/** The first byte identifies a ping, also among those of connection.ts. */
const INPUT_PING = new TextEncoder().encode('input???');
const OUTPUT_PING = new TextEncoder().encode('output??');

export class ConnectionShares {
	readonly #uploads: BlockedStreams;
	readonly #responses: BlockedStreams;
	readonly #discardedFrames: () => number;
	#discardedAtPing = 0;

	constructor({ pools, socket, outbox, hasUnreadInput, discardedFrames }: SharesPorts) {
		const input = pools.input.shareOf(socket);
		const output = pools.output.shareOf(socket);
		input.bottleneck = () => (hasUnreadInput() ? 'member' : 'connection');
		output.bottleneck = () => (hasUnreadInput() ? 'member' : outbox.bottleneck);
		this.#discardedFrames = discardedFrames;
		let checkedProgress = input.progress;
		this.#uploads = new BlockedStreams({
			share: input,
			seemsBlocked: () => {
				const hasProgressed = input.progress !== checkedProgress;
				checkedProgress = input.progress;
				return input.hasWaiters && !hasProgressed && !hasUnreadInput();
			},
			ping: () => {
				this.#discardedAtPing = discardedFrames();
				outbox.ping(INPUT_PING);
			},
		});
		this.#responses = new BlockedStreams({
			share: output,
			seemsBlocked: () => (output.hasWaiters || outbox.isOverCap) && output.bottleneck() === 'streams',
			ping: () => outbox.ping(OUTPUT_PING),
		});
	}

	/** When the client was pinged because its uploads had stopped arriving, or infinity if it has responded. */
	get uploaderPingedAt(): number {
		return this.#uploads.pingedAt ?? Number.POSITIVE_INFINITY;
	}

	check(now: number): void {
		this.#uploads.check(now);
		this.#responses.check(now);
	}

	pingAcked(firstByte: number, now: number): void {
		if (firstByte === INPUT_PING[0]) {
			this.#uploads.acked(now);
			// Only the data that was queued ahead of the ACK counts. Otherwise one refused client of a proxy could hide that the others are blocked.
			if (this.#discardedFrames() !== this.#discardedAtPing) {
				this.#uploads.linkWasUsed();
			}
		} else if (firstByte === OUTPUT_PING[0]) {
			this.#responses.acked(now);
		}
	}
}
