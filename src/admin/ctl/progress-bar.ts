/** A one-line progress bar on standard error. It is drawn only on a terminal, and erased when the work is done. */
import { progressLine } from './bars.ts';
import { truncateTo } from './display-bytes.ts';
import { DEFAULT_COLUMNS, type TerminalStream } from './terminal.ts';

const REDRAW_MILLISECONDS = 100;
const CLEAR_LINE = '\r\x1b[K';

export class ProgressBar {
	/** 0 while the total is unknown. */
	total = 0;
	readonly #stream: TerminalStream;
	readonly #show: (value: number) => string;
	readonly #startedAt = performance.now();
	#drawnAt = 0;
	#done = 0;

	/** `show` formats an amount with its unit. */
	constructor(show: (value: number) => string, stream: TerminalStream = process.stderr) {
		this.#stream = stream;
		this.#show = show;
	}

	get isShown(): boolean {
		return this.#stream.isTTY === true;
	}

	advance(amount = 1): void {
		this.update(this.#done + amount);
	}

	update(done: number): void {
		this.#done = done;
		const now = performance.now();
		if (this.isShown && now - this.#drawnAt >= REDRAW_MILLISECONDS) {
			this.#drawnAt = now;
			const line = progressLine({ done, total: this.total, milliseconds: now - this.#startedAt, show: this.#show });
			this.#stream.write(`${CLEAR_LINE}${truncateTo(line, (this.#stream.columns ?? DEFAULT_COLUMNS) - 1)}`);
		}
	}

	/** Erases the bar. Must be called before any other output is written. */
	end(): void {
		if (this.#drawnAt > 0) {
			this.#drawnAt = 0;
			this.#stream.write(CLEAR_LINE);
		}
	}
}
