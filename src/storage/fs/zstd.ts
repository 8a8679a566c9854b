/**
 * Implements base/zstd.ts with Node's zstd. Node's synchronous functions create a context and parse the dictionary for every frame, which takes many
 * times as long as a typical value does. This file therefore keeps the native context of a stream, and calls it directly. That interface is not
 * documented, so it is tested at first use, and Node's synchronous functions are the fallback.
 */
import zlib from 'node:zlib';
import { equalBytes } from '../../base/bytes.ts';
import { FatalError } from '../../base/exit-codes.ts';
import { type FrameCoder, useZstd, type Zstd } from '../../base/zstd.ts';

interface NativeContext {
	onerror: () => void;
	writeSync(flush: number, input: Uint8Array, inputAt: number, inputBytes: number, output: Uint8Array, outputAt: number, outputBytes: number): void;
}

interface StreamInternals {
	readonly _handle: NativeContext;
	/** After each write: the unused bytes of the output, and the unread bytes of the input. */
	readonly _writeState: Uint32Array;
	close(): void;
}

type Options = zlib.ZstdOptions & { readonly dictionary?: Uint8Array };

/**
 * Level 3 with smaller match tables, which stay in the CPU cache. On Kubernetes objects, this is as fast as level 1, and its frames are 1% larger
 * than those of plain level 3.
 */
const PARAMETERS: Readonly<Record<number, number>> = {
	[zlib.constants.ZSTD_c_compressionLevel]: 3,
	[zlib.constants.ZSTD_c_hashLog]: 14,
	[zlib.constants.ZSTD_c_chainLog]: 14,
	[zlib.constants.ZSTD_c_minMatch]: 5,
};

export const REUSED_CONTEXTS: Zstd = {
	compressor: (dictionary) => new ReusedContext(() => zlib.createZstdCompress(compressorOptions(dictionary))),
	decompressor: (dictionary) => new ReusedContext(() => zlib.createZstdDecompress(optionsFor(dictionary))),
};

export const CONTEXT_PER_FRAME: Zstd = {
	compressor: (dictionary) => oneShot(zlib.zstdCompressSync, compressorOptions(dictionary)),
	decompressor: (dictionary) => oneShot(zlib.zstdDecompressSync, optionsFor(dictionary)),
};

let chosen: Zstd | null = null;

const PROBE_BYTES = 200;

/** Must be called on each thread that reads or writes a store. */
export function useNodeZstd(): void {
	chosen ??= firstWorking([REUSED_CONTEXTS, CONTEXT_PER_FRAME]);
	useZstd(chosen);
}

/** Throws if none works, because intact records would then appear to be corrupt. */
export function firstWorking(candidates: readonly Zstd[]): Zstd {
	const found = candidates.find(isWorking);
	if (found === undefined) {
		const problem = `zstd dictionaries do not work in Node ${process.versions.node} (${process.execPath}), so it cannot read a store`;
		throw new FatalError('bad_config', `${problem}: use an official build of Node`);
	}
	return found;
}

/** Runs two frames through each context. No byte of the value repeats, so the frame is small only if the dictionary is used. */
export function isWorking(candidate: Zstd): boolean {
	const dictionary = Uint8Array.from({ length: PROBE_BYTES }, (_, i) => i);
	const [frame, result] = [new Uint8Array(2 * PROBE_BYTES), new Uint8Array(2 * PROBE_BYTES)];
	try {
		const [compressor, decompressor] = [candidate.compressor(dictionary), candidate.decompressor(dictionary)];
		const roundTrip = (): boolean => {
			const end = compressor.run(dictionary, frame.fill(0), 0);
			return (
				end !== null &&
				end < PROBE_BYTES / 4 &&
				decompressor.run(frame.subarray(0, end), result.fill(0), 0) === dictionary.length &&
				equalBytes(result.subarray(0, dictionary.length), dictionary)
			);
		};
		const works = roundTrip() && roundTrip();
		compressor.close();
		decompressor.close();
		return works;
	} catch {
		return false;
	}
}

function optionsFor(dictionary: Uint8Array): Options {
	return { chunkSize: zlib.constants.Z_MIN_CHUNK, ...(dictionary.length === 0 ? {} : { dictionary }) };
}

function compressorOptions(dictionary: Uint8Array): Options {
	return { ...optionsFor(dictionary), params: PARAMETERS };
}

class ReusedContext implements FrameCoder {
	readonly #create: () => zlib.Zlib;
	#stream: StreamInternals | null = null;
	#hasFailed = false;

	constructor(create: () => zlib.Zlib) {
		this.#create = create;
	}

	run(input: Uint8Array, output: Uint8Array, at: number): number | null {
		const { _handle: context, _writeState: left } = this.#stream ?? this.#open();
		context.writeSync(zlib.constants.ZSTD_e_end, input, 0, input.length, output, at, output.length - at);
		// With a full output, the context may still hold a part of the frame, which it would put in front of the next result.
		if (this.#hasFailed || left[0] === 0 || left[1] !== 0) {
			this.close();
			return null;
		}
		return output.length - (left[0] as number);
	}

	close(): void {
		this.#stream?.close();
		this.#stream = null;
		this.#hasFailed = false;
	}

	#open(): StreamInternals {
		const stream = this.#create() as unknown as StreamInternals;
		stream._handle.onerror = () => {
			this.#hasFailed = true;
		};
		this.#stream = stream;
		return stream;
	}
}

function oneShot(convert: (input: Uint8Array, options: Options) => Uint8Array, options: Options): FrameCoder {
	const run = (input: Uint8Array, output: Uint8Array, at: number): number | null => {
		try {
			const result = convert(input, { ...options, chunkSize: zlib.constants.Z_DEFAULT_CHUNK, maxOutputLength: output.length - at - 1 });
			output.set(result, at);
			return at + result.length;
		} catch {
			return null;
		}
	};
	return { run, close: () => {} };
}
