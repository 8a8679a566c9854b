/** Flow-control state for entries sent to the store: the unacknowledged bytes and any pending fetch from the log. See applying.ts. */
import type { Index } from '../base/brand.ts';
import { Inflight } from './inflight.ts';
import { type Entry, NO_ENTRIES } from './state.ts';

export class ApplyWindow {
	readonly inflight: Inflight;
	/** The first index of the pending log read that loads entries for the store. Null if no read is pending. */
	fetching: Index | null = null;
	fetched: readonly Entry[] = NO_ENTRIES;

	constructor(bytesMax: number) {
		this.inflight = new Inflight({ countMax: Number.MAX_SAFE_INTEGER, bytesMax });
	}

	reset(): void {
		this.inflight.clear();
		this.fetching = null;
		this.fetched = NO_ENTRIES;
	}
}
