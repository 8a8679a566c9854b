/** Native CRC-32 and CRC-32C checksums. Long inputs use the @node-rs/crc32 package, which is up to three times as fast as zlib. */

import { crc32 as crcOfZlib } from 'node:zlib';
import { crc32c as crc32cOfPackage, crc32 as crc32OfPackage } from '@node-rs/crc32';
import { type Crc32, crc32 as crcInPlace, NATIVE_CRC_BYTES_MIN, useNativeCrc32 } from '../../base/crc32.ts';
import { crc32cInJs, useNativeCrc32c } from '../../base/crc32c.ts';
import { orNull } from '../../base/reason.ts';

// The package has no binary for some platforms, and is absent if optional dependencies were omitted. Its first use then throws.
let nativeCrc32: Crc32 | null = null;
let nativeCrc32c: Crc32 | null = null;

/** Registers these functions with base/crc32.ts and base/crc32c.ts, which must not import native modules. Must be called on each thread. */
export function useNativeChecksums(): void {
	useNativeCrc32(crc32);
	useNativeCrc32c(crc32c);
}

/** `seed` is the checksum of the preceding bytes. */
export function crc32(bytes: Uint8Array, seed = 0): number {
	if (bytes.length < NATIVE_CRC_BYTES_MIN) {
		return crcInPlace(bytes, seed);
	}
	nativeCrc32 ??= orNull(() => crc32OfPackage) ?? crcOfZlib;
	return nativeCrc32(bytes, seed);
}

export function crc32c(bytes: Uint8Array, seed: number): number {
	nativeCrc32c ??= orNull(() => crc32cOfPackage) ?? crc32cInJs;
	return nativeCrc32c(bytes, seed);
}
