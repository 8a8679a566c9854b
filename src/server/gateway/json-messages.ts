/**
 * Splits the byte stream of a streaming call into its consecutive JSON objects, yielding each as soon as it is complete. from-json.ts parses them.
 */

export type JsonFrame = { readonly kind: 'object'; readonly text: string } | { readonly kind: 'error'; readonly text: string };

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACE_MAX = 0x20;

export class JsonMessages {
	readonly #bytesMax: number;
	/** The chunks of the incomplete object. */
	#parts: Buffer[] = [];
	#bytes = 0;
	#depth = 0;
	#isInString = false;
	#isEscaped = false;

	constructor(bytesMax: number) {
		this.#bytesMax = bytesMax;
	}

	/** The size of the incomplete object, or 0 if the input so far ends between objects. */
	get bytes(): number {
		return this.#bytes;
	}

	/** Frees the incomplete object. */
	discard(): void {
		this.#parts = [];
		this.#bytes = 0;
	}

	/** Yields the objects that this chunk completes. Must not be called again after it has yielded an error. */
	*push(chunk: Buffer): Generator<JsonFrame> {
		let start = 0;
		for (let i = 0; i < chunk.length; i++) {
			const byte = chunk[i] as number;
			if (this.#depth === 0 && byte !== 0x7b) {
				if (byte > SPACE_MAX) {
					yield { kind: 'error', text: `expected an object, got ${JSON.stringify(String.fromCharCode(byte))}` };
					return;
				}
				start = i + 1;
			} else if (this.#step(byte)) {
				yield { kind: 'object', text: this.#take(chunk.subarray(start, i + 1)) };
				start = i + 1;
			}
		}
		if (start < chunk.length) {
			// A view would keep the whole chunk in memory, although only its end is counted.
			this.#parts.push(start === 0 ? chunk : Buffer.from(chunk.subarray(start)));
			this.#bytes += chunk.length - start;
		}
		if (this.#bytes > this.#bytesMax) {
			yield { kind: 'error', text: `message is longer than ${this.#bytesMax} bytes` };
		}
	}

	/** Returns true if this byte ends an object. */
	#step(byte: number): boolean {
		if (this.#isInString) {
			if (this.#isEscaped) {
				this.#isEscaped = false;
			} else if (byte === BACKSLASH) {
				this.#isEscaped = true;
			} else if (byte === QUOTE) {
				this.#isInString = false;
			}
			return false;
		}
		switch (byte) {
			case QUOTE:
				this.#isInString = true;
				return false;
			case 0x7b:
				this.#depth += 1;
				return false;
			case 0x7d:
				this.#depth -= 1;
				return this.#depth === 0;
			default:
				return false;
		}
	}

	#take(last: Buffer): string {
		const whole = this.#parts.length === 0 ? last : Buffer.concat([...this.#parts, last]);
		this.discard();
		return whole.toString('utf8');
	}
}
