/** Allocates large byte arrays without zeroing them. Zeroing would take as long as filling them with data. */

/** Returns an uninitialized array with its own ArrayBuffer. It is not a Buffer, whose `slice` would return a view instead of a copy. */
export function largeBytes(size: number): Uint8Array {
	return new Uint8Array(Buffer.allocUnsafeSlow(size).buffer);
}

/**
 * Frees an array's memory now, if it has its own ArrayBuffer. No view of that buffer may be used afterward. V8 otherwise starts a full garbage
 * collection for about every 8 MB of discarded buffers.
 */
export function releaseBytes(bytes: Uint8Array): void {
	if (bytes.length > 0 && bytes.length === bytes.buffer.byteLength) {
		// TypeScript's ES2023 library does not declare this method.
		(bytes.buffer as { transfer?(length: number): unknown }).transfer?.(0);
	}
}
