/**
 * Keeps one model (model.ts) current: runs its watch, and reads its stale parts. Each part has one read in flight at most, followed by a pause, so a
 * busy prefix causes only a few bounded reads per second, however fast it changes.
 */
import type { TailBatch } from '../../../protocol/interfaces/key-tail.ts';
import type { Live } from '../data/live.ts';
import { LOGIN_CHANGED } from '../data/login.ts';
import type { Bytes } from './bytes.ts';
import { allStale, type Failure, finishListing, finishPart, isLoading, type Model, newModel, startListing, withBatch, withOpenKey } from './model.ts';
import type { Query } from './place.ts';
import { readHistory, readListing, readTotal } from './requests.ts';
import { watch } from './watch.ts';

/** A pause lasts this many times as long as the read before it, within these bounds. */
const PAUSE_FACTOR = 4;
const PAUSE_MILLISECONDS_MIN = 250;
const PAUSE_MILLISECONDS_MAX = 2_000;
/** The pause between the reads that first fill a page. */
const LOADING_PAUSE_MILLISECONDS = 10;

/** `idle`: nothing was stale. `loading`: the page is still being filled. */
type Step = 'idle' | 'loading' | 'done' | Failure;

export class Session {
	#model: Model;
	readonly #follow: Live['follow'];
	#render = (): void => {};
	#stopWatch: (() => void) | null = null;
	#isClosed = false;
	/** Each reader's function that ends its wait, and whether any change of the model may do so. */
	readonly #waiting = new Map<() => void, boolean>();

	constructor(query: Query, key: Bytes, follow: Live['follow']) {
		this.#model = newModel(query, key);
		this.#follow = follow;
	}

	get model(): Model {
		return this.#model;
	}

	/** Runs until the returned function is called. `render` is called after each change of the model. */
	start(render: () => void): () => void {
		this.#render = render;
		void this.#repeat(() => this.#readRows());
		void this.#repeat(() => this.#readTotal());
		void this.#repeat(() => this.#readHistory());
		const onVisibilityChange = (): void => this.#update(this.#model);
		document.addEventListener('visibilitychange', onVisibilityChange);
		const onLogin = (): void => this.refresh();
		addEventListener(LOGIN_CHANGED, onLogin);
		return () => {
			removeEventListener(LOGIN_CHANGED, onLogin);
			document.removeEventListener('visibilitychange', onVisibilityChange);
			this.#isClosed = true;
			this.#stopWatch?.();
			this.#wakeAll();
		};
	}

	open(key: Bytes): void {
		if (key !== this.#model.key) {
			this.#update(withOpenKey(this.#model, key));
			this.#wakeAll();
		}
	}

	/** Reads everything again at once. */
	refresh(): void {
		this.#update(allStale(this.#model));
		this.#wakeAll();
	}

	async #repeat(read: () => Promise<Step>): Promise<void> {
		while (!this.#isClosed) {
			const began = performance.now();
			const before = this.#model;
			const step = document.hidden ? 'idle' : await read();
			if (step !== 'idle') {
				await this.#wait(pauseAfter(step, performance.now() - began), false);
			} else if (this.#model === before) {
				await this.#wait(null, true);
			}
		}
	}

	/** Without `milliseconds`, the wait has no time limit. */
	#wait(milliseconds: number | null, endsOnChange: boolean): Promise<void> {
		return new Promise((resolve) => {
			const wake = (): void => {
				clearTimeout(timer);
				this.#waiting.delete(wake);
				resolve();
			};
			const timer = milliseconds === null ? undefined : setTimeout(wake, milliseconds);
			this.#waiting.set(wake, endsOnChange);
		});
	}

	#wakeAll(): void {
		for (const wake of this.#waiting.keys()) {
			wake();
		}
	}

	#update(model: Model): void {
		if (this.#isClosed) {
			return;
		}
		this.#model = model;
		this.#render();
		for (const [wake, endsOnChange] of this.#waiting) {
			if (endsOnChange) {
				wake();
			}
		}
	}

	async #readRows(): Promise<Step> {
		const { model, range } = startListing(this.#model);
		if (range === null) {
			return 'idle';
		}
		this.#model = model;
		const result = await readListing(model.query, range);
		this.#update(finishListing(this.#model, { range, revision: model.revision }, result));
		if ('failure' in result) {
			return result;
		}
		if (!this.#isClosed) {
			const listener = { revision: () => this.#model.revision, onBatch: (batch: TailBatch) => this.#onBatch(batch), onResumed: () => this.refresh() };
			this.#stopWatch ??= watch(model.query, listener, this.#follow);
		}
		return isLoading(this.#model.list) ? 'loading' : 'done';
	}

	async #readTotal(): Promise<Step> {
		const { query, revision, total } = this.#model;
		if (!total.isStale || revision === 0 || query.keyspace === 'v2') {
			return 'idle';
		}
		this.#model = { ...this.#model, total: { ...total, isStale: false } };
		const result = await readTotal(query.prefix);
		this.#update({ ...this.#model, total: finishPart(this.#model.total, revision, result) });
		return 'failure' in result ? result : 'done';
	}

	async #readHistory(): Promise<Step> {
		const { query, revision, key, history } = this.#model;
		if (!history.isStale || key === '') {
			return 'idle';
		}
		this.#model = { ...this.#model, history: { ...history, isStale: false } };
		const result = await readHistory(query.keyspace, key);
		if (key !== this.#model.key) {
			return 'loading';
		}
		this.#update({ ...this.#model, history: finishPart(this.#model.history, revision, result) });
		return 'failure' in result ? result : 'done';
	}

	#onBatch(batch: TailBatch): void {
		this.#update(withBatch(this.#model, batch));
		if (batch.problem !== '') {
			// The next successful listing starts a new watch.
			setTimeout(() => {
				this.#stopWatch?.();
				this.#stopWatch = null;
				this.#update(allStale(this.#model));
			}, PAUSE_MILLISECONDS_MAX);
		}
	}
}

/** Returns null if the read must not be repeated before the next `refresh`. */
function pauseAfter(step: Exclude<Step, 'idle'>, readMilliseconds: number): number | null {
	if (step === 'loading') {
		return LOADING_PAUSE_MILLISECONDS;
	}
	if (step === 'done') {
		return Math.min(Math.max(PAUSE_FACTOR * readMilliseconds, PAUSE_MILLISECONDS_MIN), PAUSE_MILLISECONDS_MAX);
	}
	return step.failure === 'final' ? null : PAUSE_MILLISECONDS_MAX;
}
