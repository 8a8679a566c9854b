/**
 * Key-values in the order of their keys, as a RangeResponse has them: field 2 of it, one after the other, and where each ends.
 */
import { compareBytes, equalBytes } from '../base/bytes.ts';
import { partitionPoint } from '../base/partition-point.ts';
import { VarintReader, varintSize, writeVarint } from '../base/varint.ts';
import type { KeyValueBytes } from './operations.ts';
import { keyPlace } from './stored-key-value.ts';

export interface KeyValueList {
	readonly framed: Uint8Array;
	readonly ends: Uint32Array;
}

/** What a key has become; null: it was deleted. */
export interface KeyChange {
	readonly key: Uint8Array;
	readonly kv: KeyValueBytes | null;
}

const TAG_KVS = 0x12;

export function frameKeyValues(kvs: readonly KeyValueBytes[]): KeyValueList {
	const writing = new Writing(
		kvs.reduce((sum, kv) => sum + framedSize(kv), 0),
		kvs.length,
	);
	for (const kv of kvs) {
		writing.add(kv);
	}
	return writing.take();
}

/** A view of it. */
export function keyAt(list: KeyValueList, at: number): Uint8Array {
	const reader = new VarintReader(list.framed, startOf(list, at) + 1);
	reader.next();
	const { bytes, lo, hi } = keyPlace(list.framed.subarray(reader.at, list.ends[at]));
	return bytes.subarray(lo, hi);
}

/** Of the first whose key is not less. */
export function placeOf(list: KeyValueList, key: Uint8Array): number {
	const isBelow = (at: number): boolean => compareBytes(keyAt(list, at), key) < 0;
	// A long list enters each stretch at its beginning.
	return list.ends.length > 0 && isBelow(0) ? partitionPoint(1, list.ends.length, isBelow) : 0;
}

/** Those from one place up to another, framed. */
export function cutList(list: KeyValueList, from: number, to: number): Uint8Array {
	return list.framed.subarray(startOf(list, from), startOf(list, to));
}

/** A new list; of several changes to a key the last one counts. */
export function changeList(list: KeyValueList, changes: readonly KeyChange[]): KeyValueList {
	const inOrder = [...changes].sort((a, b) => compareBytes(a.key, b.key));
	const added = changes.reduce((sum, { kv }) => sum + (kv === null ? 0 : framedSize(kv)), 0);
	const writing = new Writing(list.framed.length + added, list.ends.length + changes.length);
	let from = 0;
	for (const [i, { key, kv }] of inOrder.entries()) {
		const next = inOrder[i + 1];
		if (next !== undefined && equalBytes(next.key, key)) {
			continue;
		}
		const at = placeOf(list, key);
		writing.copy(list, from, at);
		from = at < list.ends.length && equalBytes(keyAt(list, at), key) ? at + 1 : at;
		if (kv !== null) {
			writing.add(kv);
		}
	}
	writing.copy(list, from, list.ends.length);
	return writing.take();
}

function startOf({ ends }: KeyValueList, at: number): number {
	return at === 0 ? 0 : (ends[at - 1] as number);
}

function framedSize(kv: KeyValueBytes): number {
	return 1 + varintSize(kv.length) + kv.length;
}

/** Into room that is large enough, and may be too large. */
class Writing {
	readonly #framed: Uint8Array;
	readonly #ends: Uint32Array;
	#bytes = 0;
	#count = 0;

	constructor(bytes: number, count: number) {
		this.#framed = new Uint8Array(bytes);
		this.#ends = new Uint32Array(count);
	}

	add(kv: KeyValueBytes): void {
		this.#framed[this.#bytes] = TAG_KVS;
		const at = writeVarint(this.#framed, this.#bytes + 1, kv.length);
		this.#framed.set(kv, at);
		this.#bytes = at + kv.length;
		this.#ends[this.#count++] = this.#bytes;
	}

	copy(list: KeyValueList, from: number, to: number): void {
		const moved = this.#bytes - startOf(list, from);
		const bytes = cutList(list, from, to);
		this.#framed.set(bytes, this.#bytes);
		this.#bytes += bytes.length;
		for (let at = from; at < to; at++) {
			this.#ends[this.#count++] = (list.ends[at] as number) + moved;
		}
	}

	take(): KeyValueList {
		const isFull = this.#bytes === this.#framed.length && this.#count === this.#ends.length;
		return isFull
			? { framed: this.#framed, ends: this.#ends }
			: { framed: this.#framed.slice(0, this.#bytes), ends: this.#ends.slice(0, this.#count) };
	}
}
