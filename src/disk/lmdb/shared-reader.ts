/**
 * How actors on the store's own thread read what it has written and not committed yet: by the writer's handle for as long as that is open, and then by
 * one of their own. A writer that defers its commits offers this by the path of its environment.
 */
import type { EngineReader, PinnedView, ReadView, Tree } from '../../base/engine.ts';

/** What the store's readers are asked for. */
export interface StoreReader extends EngineReader {
	readonly path: string;
	sizes(): { readonly fileBytes: number; readonly usedBytes: number };
	treeBytes(tree: Tree): number;
	/** All that this reader sees is then visible to handles on other threads. */
	commit(): void;
}

export class Sharing {
	static readonly #offered = new Map<string, Sharing>();
	readonly #writer: StoreReader;
	readonly #openOwn: () => StoreReader;
	readonly #readers = new Set<SharedReader>();

	constructor(writer: StoreReader, openOwn: () => StoreReader) {
		this.#writer = writer;
		this.#openOwn = openOwn;
		Sharing.#offered.set(writer.path, this);
	}

	/** null: no writer on this thread defers its commits there. */
	static join(path: string): StoreReader | null {
		const sharing = Sharing.#offered.get(path);
		return sharing === undefined ? null : sharing.#join();
	}

	/** Before the writer closes: who has not closed goes on with a handle of his own. */
	end(): void {
		Sharing.#offered.delete(this.#writer.path);
		for (const reader of this.#readers) {
			reader.reader = this.#openOwn();
		}
		this.#readers.clear();
	}

	#join(): SharedReader {
		let isOpen = true;
		const reader = new SharedReader(this.#writer, () => {
			// Once closed it may still refer to the writer. If it is not among the readers, its handle is its own.
			if (isOpen && !this.#readers.delete(reader)) {
				reader.reader.close();
			}
			isOpen = false;
		});
		this.#readers.add(reader);
		return reader;
	}
}

class SharedReader implements StoreReader {
	readonly path: string;
	reader: StoreReader;
	readonly close: () => void;

	constructor(reader: StoreReader, close: () => void) {
		this.path = reader.path;
		this.reader = reader;
		this.close = close;
	}

	read<T>(work: (view: ReadView) => T): T {
		return this.reader.read(work);
	}

	pin(): PinnedView {
		return this.reader.pin();
	}

	sizes(): { readonly fileBytes: number; readonly usedBytes: number } {
		return this.reader.sizes();
	}

	treeBytes(tree: Tree): number {
		return this.reader.treeBytes(tree);
	}

	commit(): void {
		this.reader.commit();
	}
}
