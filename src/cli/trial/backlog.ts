/**
 * Queues etcd's changes until the copy takes them. The queue overflows to files, so that the trial never is a slow watcher: etcd would have to read
 * its history again for such a watcher, and would cancel it at the next compaction. The free space of the disk bounds the queue.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { MEBIBYTE } from '../../base/bytes.ts';
import { bytesOf, type Change } from './change.ts';

const MEMORY_BYTES_MAX = 4 * MEBIBYTE;
/** The approximate memory of a change without its key and value. */
const OVERHEAD_BYTES = 300;

export class Backlog {
	readonly #directory: string;
	/** The numbers of the files. They hold older changes than `#newest`. */
	readonly #files = { lo: 0, hi: 0 };
	#newest: Change[] = [];
	#newestBytes = 0;
	#wake: () => void = () => {};

	constructor(directory: string) {
		this.#directory = directory;
	}

	async fillFrom(batches: AsyncIterable<readonly Change[]>): Promise<void> {
		for await (const changes of batches) {
			for (const change of changes) {
				this.#newest.push(change);
				this.#newestBytes += OVERHEAD_BYTES + bytesOf(change);
			}
			if (this.#newestBytes > MEMORY_BYTES_MAX) {
				writeFileSync(this.#pathOf(this.#files.hi++), serialize(this.#takeNewest()));
			}
			this.#wake();
		}
	}

	/** Removes the oldest changes, and waits if there are none. There may be only one caller at a time. */
	async take(): Promise<readonly Change[]> {
		while (this.#files.lo === this.#files.hi) {
			if (this.#newest.length > 0) {
				return this.#takeNewest();
			}
			await new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
		}
		const path = this.#pathOf(this.#files.lo++);
		const changes: readonly Change[] = deserialize(readFileSync(path));
		rmSync(path);
		return changes;
	}

	#takeNewest(): readonly Change[] {
		const changes = this.#newest;
		this.#newest = [];
		this.#newestBytes = 0;
		return changes;
	}

	#pathOf(number: number): string {
		return join(this.#directory, `backlog-${number}`);
	}
}
