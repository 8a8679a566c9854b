/**
 * A question to a thread that may be blocked in the kernel, as by a disk that hangs. After a while its previous answer stands in. The question stays
 * open, so that they do not pile up, and the next caller gets its answer: none is dropped.
 */
export class PatientQuestion<Answer> {
	readonly #ask: () => Promise<Answer>;
	readonly #milliseconds: number;
	#previous: Answer;
	#open: Promise<Answer> | null = null;

	constructor(ask: () => Promise<Answer>, { milliseconds, fallback }: { readonly milliseconds: number; readonly fallback: Answer }) {
		this.#ask = ask;
		this.#milliseconds = milliseconds;
		this.#previous = fallback;
	}

	/** One call at a time. */
	async answer(): Promise<Answer> {
		this.#open ??= this.#ask();
		let timer: NodeJS.Timeout | undefined;
		const late = new Promise<null>((resolve) => {
			timer = setTimeout(resolve, this.#milliseconds, null);
		});
		const inTime = await Promise.race([this.#open.then((answer) => ({ answer })), late]);
		clearTimeout(timer);
		if (inTime !== null) {
			this.#open = null;
			this.#previous = inTime.answer;
		}
		return this.#previous;
	}
}
