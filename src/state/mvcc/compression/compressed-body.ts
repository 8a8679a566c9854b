/**
 * The body of a compressed history record. It replaces an encoded key-value (stored-key-value.ts).
 *
 *   the key field, unchanged | a zstd frame with the other fields | key-value bytes u32 | key-value CRC-32C u32 | dictionary ID u48
 *
 * Watch matching, key counts and compaction need only the key. Hashes need only the size and the CRC-32C. None of them decompresses a value.
 */
import { ByteArena } from '../../../base/byte-arena.ts';
import { copyBytes } from '../../../base/bytes.ts';
import { crc32c } from '../../../base/crc32c.ts';
import type { ReadView } from '../../../base/engine.ts';
import { readUint32, readUint48, writeUint32, writeUint48 } from '../../../base/uint48.ts';
import { type FrameCoder, zstd } from '../../../base/zstd.ts';
import { locateKey } from '../stored-key-value.ts';
import { readDictionary } from './dictionaries.ts';

export type Allocate = (size: number) => Uint8Array;

export const TRAILER_BYTES = 14;
const CRC_FROM_END = 10;
const DICTIONARY_FROM_END = 6;
/** Each decompressor holds its dictionary and about 100 KiB of native memory. */
const DECOMPRESSORS_MAX = 64;

/** Keyed by dictionary ID, in the order of creation. */
const decompressors = new Map<number, FrameCoder>();
const arena = new ByteArena(2 ** 16);
const fromArena: Allocate = (size) => arena.takeToFill(size);

/** Writes the trailer for the key-value `kv` at offset `at`, and returns the end offset. */
export function writeTrailer(output: Uint8Array, at: number, kv: Uint8Array, dictionaryId: number): number {
	const end = at + TRAILER_BYTES;
	writeUint32(output, at, kv.length);
	writeUint32(output, end - CRC_FROM_END, crc32c(kv));
	writeUint48(output, end - DICTIONARY_FROM_END, dictionaryId);
	return end;
}

/** In these three functions, `hi` is the end offset of the body. */
export function originalSize(bytes: Uint8Array, hi: number): number {
	return readUint32(bytes, hi - TRAILER_BYTES);
}

export function originalCrc(bytes: Uint8Array, hi: number): number {
	return readUint32(bytes, hi - CRC_FROM_END);
}

export function dictionaryIdOf(bytes: Uint8Array, hi: number): number {
	return readUint48(bytes, hi - DICTIONARY_FROM_END);
}

/** Returns `headroom` unset bytes followed by the key-value, or null if the result does not match the trailer. `stored` may come from `peek`. */
export function decompressBody(view: ReadView, stored: Uint8Array, headroom: number, allocate: Allocate = fromArena): Uint8Array | null {
	const id = dictionaryIdOf(stored, stored.length);
	const cached = decompressors.get(id);
	// Reading the dictionary invalidates peeked bytes.
	const body = cached === undefined ? copyBytes(stored) : stored;
	const decompressor = cached ?? loadDecompressor(view, id);
	const frameAt = locateKey(body).hi;
	const end = headroom + originalSize(body, body.length);
	const output = allocate(end + 1);
	output.set(body.subarray(0, frameAt), headroom);
	const isWhole = decompressor.run(body.subarray(frameAt, body.length - TRAILER_BYTES), output, headroom + frameAt) === end;
	return isWhole && crc32c(output, 0, headroom, end) === originalCrc(body, body.length) ? output.subarray(0, end) : null;
}

function loadDecompressor(view: ReadView, id: number): FrameCoder {
	const decompressor = zstd().decompressor(readDictionary(view, id));
	const [oldest] = decompressors;
	if (oldest !== undefined && decompressors.size >= DECOMPRESSORS_MAX) {
		oldest[1].close();
		decompressors.delete(oldest[0]);
	}
	decompressors.set(id, decompressor);
	return decompressor;
}
