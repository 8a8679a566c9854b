/** The only importer of lmdb-js. */
import * as lmdb from 'lmdb';

/** What is used of its native part, which its types leave out. */
interface Addon {
	getAddress(buffer: ArrayBuffer): number;
	write(environment: number, instruction: number): void;
}

export const { open, nativeAddon } = lmdb as typeof lmdb & { readonly nativeAddon: Addon };
