/**
 * Deduplicates forwarded proposals on the receiving side, by their sequence numbers. A duplicate must be ignored. Rejecting it would be wrong too,
 * because the first copy may have been appended. Numbers that a sender skips were probably lost with a connection, and are admitted once if they are
 * resent.
 */

import { BoundedMap } from '../base/bounded-map.ts';
import type { Slot } from '../base/brand.ts';

/** Number of boot IDs (process runs) remembered per member. Messages from older runs can no longer be in flight. */
const BOOTS_PER_MEMBER_MAX = 8;
/** Number of skipped sequence numbers remembered per run. Older ones count as duplicates, so their proposals time out. */
const SKIPPED_MAX = 16_384;

/** The sequence numbers received from one run of one member. */
export class SequenceWindow {
	#highest = 0;
	/** In ascending order. */
	readonly #skipped = new Set<number>();

	/** Returns false for a duplicate. */
	admit(sequence: number): boolean {
		if (sequence <= this.#highest) {
			return this.#skipped.delete(sequence);
		}
		if (sequence > this.#highest + 1) {
			this.#skip(Math.max(this.#highest + 1, sequence - SKIPPED_MAX), sequence);
		}
		this.#highest = sequence;
		return true;
	}

	#skip(lo: number, hi: number): void {
		for (let sequence = lo; sequence < hi; sequence++) {
			this.#skipped.add(sequence);
		}
		for (const oldest of this.#skipped) {
			if (this.#skipped.size <= SKIPPED_MAX) {
				return;
			}
			this.#skipped.delete(oldest);
		}
	}
}

export class ForwardDeduplicator {
	readonly #windows = new Map<Slot, Map<number, SequenceWindow>>();

	windowOf(from: Slot, boot: number): SequenceWindow {
		const boots = this.#windows.get(from) ?? new BoundedMap<number, SequenceWindow>(BOOTS_PER_MEMBER_MAX);
		const known = boots.get(boot);
		if (known !== undefined) {
			return known;
		}
		const window = new SequenceWindow();
		this.#windows.set(from, boots.set(boot, window));
		return window;
	}
}
