/**
 * Large values that a lane has in memory: those that were put through it, and those that it has read twice. To copy a megabyte out of the store and to sum it
 * up takes as long as to send it. A value is known by its revision, so one that is out of date is never found. Nothing of it is stored.
 *
 * A value that goes leaves its memory to the next. To keep the requests themselves would save a copy, but the heap would grow by each until it is searched.
 */
import { assert } from '../base/assert.ts';
import { keyText } from '../base/key-text.ts';
import { SPARE_BYTES_MIN, type SpareBytes, spareBytes } from '../base/spare-bytes.ts';
import type { RevisionPoint } from './visible.ts';

/** Smaller ones are read as fast. */
export const CACHED_VALUE_BYTES_MIN = SPARE_BYTES_MIN;
/** One that takes more of the cache is not kept. */
const VALUES_MIN = 4;
/** Beside its key and its value. */
const ENTRY_BYTES = 256;

/** A value that stays as it is until each who has it has let it go. If one never does, it is collected like anything else. */
export class HeldValue {
	readonly bytes: Uint8Array;
	readonly #spare: SpareBytes;
	#holders = 1;

	constructor(bytes: Uint8Array, spare: SpareBytes) {
		this.bytes = bytes;
		this.#spare = spare;
	}

	hold(): HeldValue {
		this.#holders += 1;
		return this;
	}

	release(): void {
		assert(this.#holders > 0, 'a value is let go by more than had it');
		this.#holders -= 1;
		if (this.#holders === 0) {
			this.#spare.giveBack(this.bytes);
		}
	}
}

interface Entry extends RevisionPoint {
	/** null: it was read once. Who goes through all keys must not drive out what is asked for again and again. */
	readonly value: HeldValue | null;
	readonly bytes: number;
}

export class ValueCache {
	readonly #bytesMax: number;
	readonly #spare: SpareBytes;
	/** By key; the one that was used last is last. */
	readonly #entries = new Map<string, Entry>();
	#bytes = 0;
	#isUsed = false;
	/** Of values that were put since anybody asked for one. */
	#unaskedBytes = 0;

	constructor(bytesMax: number, spare = spareBytes) {
		this.#bytesMax = bytesMax;
		this.#spare = spare;
	}

	get bytes(): number {
		return this.#bytes;
	}

	/** What that record of the key has, held for the caller; or null. */
	find(key: Uint8Array, point: RevisionPoint): HeldValue | null {
		this.#isUsed = true;
		this.#unaskedBytes = 0;
		const text = keyText(key);
		const entry = this.#at(text, point);
		if (entry !== null) {
			this.#entries.delete(text);
			this.#entries.set(text, entry);
		}
		return entry?.value?.hold() ?? null;
	}

	/** The value had to be read. Its memory is taken over, and held for the caller. */
	offer(key: Uint8Array, point: RevisionPoint, bytes: Uint8Array): HeldValue {
		const text = keyText(key);
		const value = new HeldValue(bytes, this.#spare);
		const isKept = this.#at(text, point) !== null && this.#fits(bytes);
		this.#remove(text);
		this.#add(text, point, isKept ? value.hold() : null);
		return value;
	}

	/** The value was put there. It is copied, unless a whole cache of others was and nobody has asked: this lane has only writers. */
	learn(key: Uint8Array, point: RevisionPoint, bytes: Uint8Array): void {
		const text = keyText(key);
		this.#remove(text);
		if (this.#fits(bytes) && this.#unaskedBytes < this.#bytesMax) {
			this.#unaskedBytes += bytes.length;
			const copy = this.#spare.borrow(bytes.length);
			copy.set(bytes);
			this.#add(text, point, new HeldValue(copy, this.#spare));
		}
	}

	/** Forgets all if nobody has asked for anything since the last call. */
	age(): void {
		if (!this.#isUsed) {
			this.#entries.clear();
			this.#bytes = 0;
		}
		this.#isUsed = false;
	}

	#at(text: string, { main, sub }: RevisionPoint): Entry | null {
		const entry = this.#entries.get(text);
		return entry?.main === main && entry.sub === sub ? entry : null;
	}

	#fits({ length }: Uint8Array): boolean {
		return length <= this.#bytesMax / VALUES_MIN;
	}

	#add(text: string, { main, sub }: RevisionPoint, value: HeldValue | null): void {
		// A view keeps all of its buffer.
		const bytes = ENTRY_BYTES + text.length + (value?.bytes.buffer.byteLength ?? 0);
		this.#entries.set(text, { main, sub, value, bytes });
		this.#bytes += bytes;
		for (const oldest of this.#entries.keys()) {
			if (this.#bytes <= this.#bytesMax) {
				break;
			}
			this.#remove(oldest);
		}
	}

	#remove(text: string): void {
		const entry = this.#entries.get(text);
		if (entry !== undefined) {
			this.#entries.delete(text);
			this.#bytes -= entry.bytes;
			entry.value?.release();
		}
	}
}
