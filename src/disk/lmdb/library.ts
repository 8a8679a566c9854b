/** The only importer of lmdb-js. */
import * as lmdb from 'lmdb';

/** What is used of its native part, which its types leave out. */
interface Addon {
	getAddress(buffer: ArrayBuffer): number;
	write(environment: number, instruction: number): void;
	/** Where values are read to at first. */
	readonly globalBuffer: Uint8Array;
	setGlobalBuffer(buffer: Uint8Array): void;
	/** transaction 0: the one under way. */
	readonly Cursor: new (
		tree: object,
		transaction: number,
	) => NativeCursor;
	/** The length of the key that was found; 0: none; below: an error. */
	position(cursor: number, flags: number, offset: number, keyBytes: number, endKey: number): number;
}

export interface NativeCursor {
	readonly address: number;
	close(): void;
}

export const { open, nativeAddon } = lmdb as typeof lmdb & { readonly nativeAddon: Addon };
