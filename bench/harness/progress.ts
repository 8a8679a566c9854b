/** The progress bar of the benchmark. It is redrawn in place on a terminal, and otherwise printed as a line at intervals. */

const BAR_WIDTH = 24;
/** The interval between lines when the output is not a terminal. */
const LINE_EVERY_MS = 10_000;

export interface Screen {
	readonly isTTY?: boolean | undefined;
	readonly columns?: number | undefined;
	write(text: string): unknown;
}

export class Progress {
	readonly #screen: Screen;
	readonly #now: () => number;
	readonly #began: number;
	#lineAt = Number.NEGATIVE_INFINITY;

	constructor(screen: Screen, now: () => number = () => performance.now()) {
		this.#screen = screen;
		this.#now = now;
		this.#began = now();
	}

	/** `share` is the completed fraction, from 0 to 1. */
	show(share: number, what: string): void {
		const now = this.#now();
		const text = barOf({ share, what, seconds: (now - this.#began) / 1_000 });
		if (this.#screen.isTTY === true) {
			this.#screen.write(`\r${text.slice(0, (this.#screen.columns ?? 80) - 1)}\x1b[K`);
		} else if (now - this.#lineAt >= LINE_EVERY_MS) {
			this.#lineAt = now;
			this.#screen.write(`${text}\n`);
		}
	}

	/** Prints a permanent line. The bar is redrawn below it. */
	print(text: string): void {
		this.#screen.write(this.#screen.isTTY === true ? `\r\x1b[K${text}\n` : `${text}\n`);
	}
}

export function announceDuration(duration: string, subject = 'this benchmark'): void {
	console.error(`With the default options, ${subject} takes ${duration}.`);
}

export interface Bar {
	readonly share: number;
	readonly what: string;
	/** Elapsed time. */
	readonly seconds: number;
}

export function barOf({ share, what, seconds }: Bar): string {
	const full = Math.round(Math.min(1, Math.max(0, share)) * BAR_WIDTH);
	const left = share > 0.01 ? `, about ${clockOf((seconds / share) * (1 - share))} left` : '';
	return `[${'#'.repeat(full)}${'.'.repeat(BAR_WIDTH - full)}] ${Math.floor(share * 100)} %  ${clockOf(seconds)}${left}  ${what}`;
}

function clockOf(seconds: number): string {
	const whole = Math.max(0, Math.round(seconds));
	const minutes = Math.floor(whole / 60) % 60;
	const hours = Math.floor(whole / 3_600);
	const two = (value: number): string => `${value}`.padStart(2, '0');
	return hours > 0 ? `${hours}:${two(minutes)}:${two(whole % 60)}` : `${minutes}:${two(whole % 60)}`;
}
