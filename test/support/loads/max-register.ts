/**
 * A register that only increases, with a linearizability check of its history. Each value is written at most once, and only over a smaller value
 * (compare-and-put). The order of the writes is thus known without a search, and a delayed write whose response was lost does no harm.
 *
 * A history is then linearizable if and only if no read returns less than a value that was acknowledged or read before the read began, and no read
 * returns a value whose write had not begun when the read ended.
 */

export interface StaleRead {
	readonly returned: number;
	/** The greatest value that was acknowledged or read before the read began. */
	readonly known: number;
	readonly reader: string;
}

/** The state that a reader keeps from the start of a read to its end. */
export interface ReadBegun {
	readonly known: number;
	readonly reader: string;
}

export class MaxRegister {
	readonly key: string;
	#begun = 0;
	/** The greatest value that any client has observed in the register. */
	#known = 0;
	readonly stale: StaleRead[] = [];
	readonly invented: number[] = [];
	reads = 0;
	writes = 0;

	constructor(key: string) {
		this.key = key;
	}

	get known(): number {
		return this.#known;
	}

	/** Returns the next value to write. */
	beginWrite(): number {
		this.#begun++;
		return this.#begun;
	}

	/** Records an acknowledged write, whether it was applied or found a greater value. */
	endWrite(value: number): void {
		this.writes++;
		this.#known = Math.max(this.#known, value);
	}

	beginRead(reader: string): ReadBegun {
		return { known: this.#known, reader };
	}

	endRead(begun: ReadBegun, returned: number): void {
		this.reads++;
		if (returned < begun.known) {
			this.stale.push({ returned, known: begun.known, reader: begun.reader });
		}
		if (returned > this.#begun) {
			this.invented.push(returned);
		}
		this.#known = Math.max(this.#known, returned);
	}
}

/** Pads with zeros, so that bytewise order equals numeric order. */
export function toRegisterValue(value: number): string {
	return value.toString().padStart(12, '0');
}
