/**
 * Decides when a removed member exits. It exits only after a peer confirms the removal by rejecting a dial with HTTP 410. Until then, the other
 * members may still count this member as a voter and need its messages to learn that the removal is committed.
 */
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { PeerTiming } from './timing.ts';

export interface RemovalExitOptions {
	readonly selfId: string;
	readonly timing: PeerTiming;
	readonly logger: Logger;
}

export class RemovalExit {
	readonly #options: RemovalExitOptions;
	readonly #exit: () => void;
	/** Set once a peer has confirmed the removal. */
	#timer: NodeJS.Timeout | null = null;
	#isApplied = false;
	#isClosed = false;

	constructor(options: RemovalExitOptions, exit: () => void) {
		this.#options = options;
		this.#exit = exit;
	}

	/** Called when the local store shows that this member was removed. */
	onApplied(): void {
		if (this.#isApplied) {
			return;
		}
		this.#isApplied = true;
		if (this.#timer === null) {
			this.#warn('this member has been removed from the cluster; it will exit once another member confirms the removal');
		} else {
			clearTimeout(this.#timer);
			this.#timer = setTimeout(this.#exit, this.#options.timing.exitDelayMilliseconds);
		}
	}

	/**
	 * Delays the exit, so that the client that requested the removal can get its response and the last frames can reach the peers. `wasConnected` is
	 * true once a peer has connected to this process. Until then, this member cannot be waiting for a response from another member.
	 */
	onConfirmed(wasConnected: boolean): void {
		if (this.#timer === null && !this.#isClosed) {
			this.#warn('this member has been removed from the cluster; it will exit');
			const { exitDelayMilliseconds, lastCommitMilliseconds } = this.#options.timing;
			const mayApplyRemoval = wasConnected && !this.#isApplied;
			this.#timer = setTimeout(this.#exit, mayApplyRemoval ? lastCommitMilliseconds : exitDelayMilliseconds);
		}
	}

	close(): void {
		this.#isClosed = true;
		clearTimeout(this.#timer ?? undefined);
	}

	#warn(message: string): void {
		this.#options.logger.log('warn', message, { 'local-member-id': this.#options.selfId });
	}
}
