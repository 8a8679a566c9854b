/**
 * Reads ahead in a data file, to save system calls. A store that was built in one pass has its pages in key order, but one that has reused free pages
 * does not. Reading ahead therefore starts only after several consecutive pages, and never reads more pages than that sequence already has.
 */
import fs from 'node:fs';
import { PageDamage, PageFile } from './page.ts';
import { PAGE_BYTES } from './views.ts';

const RUN_PAGES_MIN = 4;
const RUN_PAGES_MAX = 32;
/** A scan visits a leaf and its overflow pages slightly out of order. Pages within this distance count as consecutive. */
const GAP_PAGES_MAX = 4;

export class ReadAheadFile extends PageFile {
	readonly #run = Buffer.allocUnsafe(RUN_PAGES_MAX * PAGE_BYTES);
	#runFirst = 0;
	#runBytes = 0;
	#previous = 0;
	#consecutive = 0;

	override read(page: number, into: Buffer): void {
		this.#consecutive = Math.abs(page - this.#previous) <= GAP_PAGES_MAX ? this.#consecutive + 1 : 0;
		this.#previous = page;
		if (!this.#has(page, into.length)) {
			const bytes = Math.min(this.#consecutive, RUN_PAGES_MAX) * PAGE_BYTES;
			if (this.#consecutive < RUN_PAGES_MIN || into.length >= bytes) {
				super.read(page, into);
				return;
			}
			this.#runBytes = fs.readSync(this.descriptor, this.#run, 0, bytes, page * PAGE_BYTES);
			this.#runFirst = page;
			if (!this.#has(page, into.length)) {
				throw new PageDamage(`page ${page}: unexpected end of file`);
			}
		}
		const at = (page - this.#runFirst) * PAGE_BYTES;
		this.#run.copy(into, 0, at, at + into.length);
	}

	#has(page: number, bytes: number): boolean {
		return page >= this.#runFirst && (page - this.#runFirst) * PAGE_BYTES + bytes <= this.#runBytes;
	}
}
