/** Shows the steps of a trial on standard error: with a bar on a terminal, and otherwise with an occasional line. */
import { ProgressBar } from '../../admin/ctl/progress-bar.ts';

/** `total` is 0 if it is unknown. */
export type Advance = (done: number, total?: number) => void;

const LINE_MILLISECONDS = 10_000;

export class Progress {
	#bar: ProgressBar | null = null;
	#isEnded = false;

	/** `show` formats an amount with its unit. */
	step(title: string, show: (amount: number) => string): Advance {
		this.line(title);
		const bar = new ProgressBar(show);
		this.#bar = bar;
		let shownAt = performance.now();
		return (done, total = 0) => {
			if (this.#isEnded) {
				return;
			}
			bar.total = total;
			bar.update(done);
			if (!bar.isShown && performance.now() - shownAt >= LINE_MILLISECONDS) {
				shownAt = performance.now();
				this.line(`  ${show(done)}${total > 0 ? ` of ${show(total)}` : ''}`);
			}
		};
	}

	line(text: string): void {
		if (!this.#isEnded) {
			this.#bar?.end();
			process.stderr.write(`${text}\n`);
		}
	}

	/** Also silences a step that an error has interrupted. */
	end(): void {
		this.#bar?.end();
		this.#isEnded = true;
	}
}

export function counted(unit: string): (amount: number) => string {
	return (amount) => `${Math.round(amount).toLocaleString('en')} ${unit}`;
}
