/** Allocates large byte arrays without zeroing them, which would cost as much as copying a value into them. */

/** An array in memory of its own, with any content. Not a Buffer, whose `slice` is a view. */
export function largeBytes(size: number): Uint8Array {
	return new Uint8Array(Buffer.allocUnsafeSlow(size).buffer);
}
