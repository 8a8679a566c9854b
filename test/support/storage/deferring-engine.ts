/** An in-memory engine that defers commits until `commit` is called, like the store's engine. Its readers see the last commit. */

import { assert } from '../../../src/base/assert.ts';
import type { Engine, EngineReader, PinnedView, ReadView, WriteView } from '../../../src/base/engine.ts';
import type { Steps } from '../../../src/base/jobs/steps.ts';
import type { MemoryEngine } from './memory-engine.ts';

export interface DeferringHooks {
	/** Called after each write. Returning true forces a commit, as the real engine does when a transaction grows large. */
	readonly written?: () => boolean;
	readonly committed?: () => void;
}

export class DeferringEngine implements Engine {
	hasUncommitted = false;
	commits = 0;
	readonly #live: MemoryEngine;
	readonly #hooks: DeferringHooks;
	#visible: MemoryEngine;
	#isPartial = false;

	constructor(live: MemoryEngine, hooks: DeferringHooks = {}) {
		this.#live = live;
		this.#hooks = hooks;
		this.#visible = live.fork();
	}

	openReader(): EngineReader {
		return { read: (work) => this.#visible.read(work), pin: () => this.#visible.pin(), close: () => {} };
	}

	read<T>(work: (view: ReadView) => T): T {
		assert(!this.#isPartial, 'read between the steps of a write');
		return this.#live.read(work);
	}

	pin(): PinnedView {
		this.commit();
		return this.#live.pin();
	}

	write<T>(work: (view: WriteView) => T): T {
		const result = this.#live.write(work);
		this.hasUncommitted = true;
		if (this.#hooks.written?.() === true) {
			this.commit();
		}
		return result;
	}

	*writeInSteps<T>(work: (view: WriteView) => Steps<T>): Steps<T> {
		this.#isPartial = true;
		const result = yield* this.#live.writeInSteps(work);
		this.#isPartial = false;
		return this.write(() => result);
	}

	commit(): void {
		assert(!this.#isPartial, 'commit between the steps of a write');
		if (this.hasUncommitted) {
			this.hasUncommitted = false;
			this.commits++;
			this.#visible = this.#live.fork();
			this.#hooks.committed?.();
		}
	}

	close(): void {}
}
