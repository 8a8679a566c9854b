/**
 * A query to a thread that may be blocked in the kernel, for example on a hung disk. On timeout, `get` returns the previous result. The query stays
 * outstanding, and the next call waits for it instead of starting another. Queries therefore never pile up, and no result is lost.
 */
import { withTimeout } from './with-timeout.ts';

export class StaleFallbackQuery<Result> {
	readonly #query: () => Promise<Result>;
	readonly #milliseconds: number;
	#previous: Result;
	#pending: Promise<Result> | null = null;

	constructor(query: () => Promise<Result>, { milliseconds, fallback }: { readonly milliseconds: number; readonly fallback: Result }) {
		this.#query = query;
		this.#milliseconds = milliseconds;
		this.#previous = fallback;
	}

	/** Calls must not overlap. */
	async get(): Promise<Result> {
		this.#pending ??= this.#query();
		const inTime = await withTimeout(this.#milliseconds, this.#pending);
		if (inTime !== null) {
			this.#pending = null;
			this.#previous = inTime.result;
		}
		return this.#previous;
	}
}
