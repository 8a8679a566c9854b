/** Limits how many threads load their code at the same time. More of them than cores finish no sooner, and starve the machine's other processes. */
import type { ThreadPool } from './thread-pool.ts';

export interface LoadingPool {
	readonly pool: ThreadPool;
	/** Settles once the thread has loaded its code. A failure is ignored, because it recurs in the thread's first task. */
	readonly loaded: Promise<unknown>;
}

/** Opens the pools in order. The returned pools can be used at once: a task waits until its thread has loaded. */
export function openQueued(openers: readonly (() => LoadingPool)[], loadingMax: number): readonly ThreadPool[] {
	const pools = openers.map((open) => new QueuedPool(open));
	const queue = pools.values();
	const loadRemaining = async (): Promise<void> => {
		for (const pool of queue) {
			await pool.load();
		}
	};
	for (let i = 0; i < Math.min(loadingMax, pools.length); i++) {
		void loadRemaining();
	}
	return pools;
}

class QueuedPool implements ThreadPool {
	readonly #open: () => LoadingPool;
	readonly #errorListeners: ((error: unknown) => void)[] = [];
	#onLoaded: (pool: ThreadPool) => void = () => {};
	readonly #loaded = new Promise<ThreadPool>((resolve) => {
		this.#onLoaded = resolve;
	});
	#pool: ThreadPool | null = null;
	#isEnded = false;

	constructor(open: () => LoadingPool) {
		this.#open = open;
	}

	async load(): Promise<void> {
		if (this.#isEnded) {
			return;
		}
		const { pool, loaded } = this.#open();
		this.#pool = pool;
		for (const listener of this.#errorListeners) {
			pool.on('error', listener);
		}
		await loaded.catch(() => {});
		this.#onLoaded(pool);
	}

	async run(...task: Parameters<ThreadPool['run']>): Promise<unknown> {
		return (await this.#loaded).run(...task);
	}

	on(event: 'error', listener: (error: unknown) => void): void {
		this.#errorListeners.push(listener);
		this.#pool?.on(event, listener);
	}

	async close(): Promise<void> {
		this.#isEnded = true;
		await this.#pool?.close();
	}

	async destroy(): Promise<void> {
		this.#isEnded = true;
		await this.#pool?.destroy();
	}
}
