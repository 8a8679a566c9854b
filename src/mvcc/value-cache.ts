/**
 * Large values that a lane has in memory: those that were put through it, and those that it has read twice. To copy a megabyte out of the store and to sum it
 * up takes as long as to send it. A value is known by its revision, so one that is out of date is never found. Nothing of it is stored.
 */
import { keyText } from '../base/key-text.ts';
import type { RevisionPoint } from './visible.ts';

/** Smaller ones are read as fast. */
export const CACHED_VALUE_BYTES_MIN = 64 * 2 ** 10;
/** One that takes more of the cache is not kept. */
const VALUES_MIN = 4;
/** Beside its key and its value. */
const ENTRY_BYTES = 256;

interface Entry extends RevisionPoint {
	/** null: it was read once. Who goes through all keys must not drive out what is asked for again and again. */
	readonly value: Uint8Array | null;
	readonly bytes: number;
}

export class ValueCache {
	readonly #bytesMax: number;
	/** By key; the one that was used last is last. */
	readonly #entries = new Map<string, Entry>();
	#bytes = 0;
	#isUsed = false;

	constructor(bytesMax: number) {
		this.#bytesMax = bytesMax;
	}

	get bytes(): number {
		return this.#bytes;
	}

	/** What that record of the key has, or null. Nobody may write to it. */
	find(key: Uint8Array, point: RevisionPoint): Uint8Array | null {
		this.#isUsed = true;
		const text = keyText(key);
		const entry = this.#at(text, point);
		if (entry !== null) {
			this.#set(text, entry);
		}
		return entry?.value ?? null;
	}

	/** The value had to be read. True: it is kept, and nobody may write to it any more. */
	offer(key: Uint8Array, point: RevisionPoint, value: Uint8Array): boolean {
		const text = keyText(key);
		return this.#keep(text, point, this.#at(text, point) === null ? null : value);
	}

	/** The value was put there. Nobody may write to it any more. */
	learn(key: Uint8Array, point: RevisionPoint, value: Uint8Array): void {
		this.#keep(keyText(key), point, value);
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

	#keep(text: string, { main, sub }: RevisionPoint, value: Uint8Array | null): boolean {
		// A view keeps all of its buffer.
		const bytes = ENTRY_BYTES + text.length + (value?.buffer.byteLength ?? 0);
		if (bytes > this.#bytesMax / VALUES_MIN) {
			return false;
		}
		this.#set(text, { main, sub, value, bytes });
		for (const oldest of this.#entries.keys()) {
			if (this.#bytes <= this.#bytesMax) {
				break;
			}
			this.#remove(oldest);
		}
		return value !== null;
	}

	#set(text: string, entry: Entry): void {
		this.#remove(text);
		this.#entries.set(text, entry);
		this.#bytes += entry.bytes;
	}

	#remove(text: string): void {
		this.#bytes -= this.#entries.get(text)?.bytes ?? 0;
		this.#entries.delete(text);
	}
}
