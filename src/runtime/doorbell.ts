/**
 * Wakes a thread that has frames to read. It is shared memory with one owner, who waits, and any number of senders, who ring.
 *
 * No wake-up is lost, since both sides write before they read. A sender publishes its frame and then rings; the owner clears the bell
 * and then reads its rings. Likewise the owner declares that it wants every frame, and then checks for unread ones.
 */
const RUNG = 0;
const WANTS_EVERY_FRAME = 1;
const WORDS = 2;

/** Not yet in the library of our compile target. */
type WaitAsync = (words: Int32Array, at: number, value: number) => { async: true; value: Promise<unknown> } | { async: false };
const { waitAsync } = Atomics as unknown as { readonly waitAsync: WaitAsync };

export function doorbellMemory(): SharedArrayBuffer {
	return new SharedArrayBuffer(WORDS * Int32Array.BYTES_PER_ELEMENT);
}

export class Doorbell {
	readonly #words: Int32Array;

	constructor(memory: SharedArrayBuffer) {
		this.#words = new Int32Array(memory);
	}

	/** For a sender that has published a frame. isWaking: see protocol/wake-ups.ts. */
	ring(isWaking: boolean): void {
		const words = this.#words;
		if ((isWaking || Atomics.load(words, WANTS_EVERY_FRAME) === 1) && Atomics.exchange(words, RUNG, 1) === 0) {
			Atomics.notify(words, RUNG);
		}
	}

	get isRung(): boolean {
		return Atomics.load(this.#words, RUNG) === 1;
	}

	clear(): void {
		Atomics.store(this.#words, RUNG, 0);
	}

	wantEveryFrame(isWanted: boolean): void {
		Atomics.store(this.#words, WANTS_EVERY_FRAME, isWanted ? 1 : 0);
	}

	/** Calls back from the event loop after the next ring. False, and no call, if the bell has rung already. */
	whenRung(callback: () => void): boolean {
		const waiting = waitAsync(this.#words, RUNG, 0);
		if (waiting.async) {
			void waiting.value.then(callback);
		}
		return waiting.async;
	}
}
