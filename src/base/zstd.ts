/** The interface of the zstd codec. Pure code cannot import Node's implementation, so each thread installs it (storage/fs/zstd.ts). */
import { must } from './assert.ts';

/** Compresses or decompresses whole frames with one dictionary. It keeps the parsed dictionary, so it should be used for many frames. */
export interface FrameCoder {
	/** Writes the result to output[at, ...) and returns its end offset. Returns null for invalid input, or if the result fills `output`. */
	run(input: Uint8Array, output: Uint8Array, at: number): number | null;
	/** Frees the native memory. */
	close(): void;
}

/** A dictionary is raw content to which frames can refer (RFC 8878, section 5). An empty one means no dictionary. */
export interface Zstd {
	compressor(dictionary: Uint8Array): FrameCoder;
	decompressor(dictionary: Uint8Array): FrameCoder;
}

let installed: Zstd | null = null;

/** Called once when a thread starts. */
export function useZstd(implementation: Zstd): void {
	installed = implementation;
}

export function zstd(): Zstd {
	return must(installed, 'a zstd implementation on this thread');
}
