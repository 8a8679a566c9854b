/** An in-memory engine whose writes go through a hook, so that a simulated disk can record them. */
import type { Engine, PinnedView, ReadView, WriteView } from '../../src/base/engine.ts';
import type { MemoryEngine } from '../support/storage/memory-engine.ts';

export class HookedEngine implements Engine {
	readonly hasUncommitted = false;
	readonly #live: MemoryEngine;
	readonly #write: <T>(work: (view: WriteView) => T) => T;

	constructor(live: MemoryEngine, write: <T>(work: (view: WriteView) => T) => T) {
		this.#live = live;
		this.#write = write;
	}

	read<T>(work: (view: ReadView) => T): T {
		return this.#live.read(work);
	}

	pin(): PinnedView {
		return this.#live.pin();
	}

	write<T>(work: (view: WriteView) => T): T {
		return this.#write(work);
	}

	commit(): void {}

	close(): void {}
}
