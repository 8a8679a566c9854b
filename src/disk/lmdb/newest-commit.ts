/**
 * The newest commit of an open environment, by its file (lmdb/file-view.ts), for readers that come again and again. Who asks holds a read transaction, or
 * is on the writer's thread and lets go of the view before the next commit: LMDB uses no page of the view again until then.
 */
import fs from 'node:fs';
import { join } from 'node:path';
import { LmdbFileView } from './file-view.ts';
import { isNewestCommit } from './meta-page.ts';

export class NewestCommit {
	readonly #path: string;
	readonly #trees: readonly string[];
	#descriptor: number | null = null;
	/** With the pages that were read last. */
	#view: LmdbFileView | null = null;

	constructor(path: string, trees: readonly string[]) {
		this.#path = path;
		this.#trees = trees;
	}

	view(): LmdbFileView {
		this.#descriptor ??= fs.openSync(join(this.#path, 'data.mdb'), 'r');
		if (this.#view === null || !isNewestCommit(this.#descriptor, this.#view.transactionId)) {
			this.#view = new LmdbFileView(this.#descriptor, this.#path, this.#trees);
		}
		return this.#view;
	}

	close(): void {
		this.#view = null;
		if (this.#descriptor !== null) {
			fs.closeSync(this.#descriptor);
			this.#descriptor = null;
		}
	}
}
