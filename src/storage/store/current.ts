/** Manages the store's generations (numbered directories; each snapshot install or defragmentation creates one) and the CURRENT file that names the active one. */
import fs from 'node:fs';
import path from 'node:path';
import { assert } from '../../base/assert.ts';
import { FatalError, REBUILD } from '../../base/exit-codes.ts';
import {
	fsyncDirectory,
	fsyncDirectoryAsync,
	isTemporary,
	removeMatching,
	removeNowFreeLater,
	renameOver,
	replaceFile,
	unlessMissing,
	writeTemporaryAsync,
} from '../fs/durable-files.ts';
import { heldPath } from '../fs/held-directories.ts';
import { removeLockTable } from '../lmdb/lock-table.ts';

const GENERATION = /^[1-9][0-9]{0,14}$/;

export class StoreCurrent {
	readonly directory: string;

	constructor(directory: string) {
		this.directory = directory;
	}

	get file(): string {
		return path.join(this.directory, 'CURRENT');
	}

	pathOf(generation: number): string {
		return heldPath(this.directory, String(generation));
	}

	/** Returns the current generation, or null if there is none yet. */
	read(): number | null {
		const text = unlessMissing(() => fs.readFileSync(this.file, 'utf8').trim());
		if (text === null) {
			return null;
		}
		if (!GENERATION.test(text)) {
			throw new FatalError('store_damaged', `store: ${this.file} does not name a generation: ${JSON.stringify(text.slice(0, 40))}; ${REBUILD}`);
		}
		// If the process was killed, the rename of CURRENT may not be durable yet. Fsync it before the caller removes the previous generation.
		fsyncDirectory(this.directory);
		return Number(text);
	}

	write(generation: number): void {
		assert(Number.isSafeInteger(generation) && generation > 0, () => `invalid generation ${generation}`);
		fsyncDirectory(this.directory);
		replaceFile(this.file, Buffer.from(`${generation}\n`));
	}

	/** Like `write`, but fsyncs on the thread pool. Leaves the file unchanged if `isWanted` is false by the time of the rename. */
	async writeInBackground(generation: number, isWanted: () => boolean): Promise<void> {
		await fsyncDirectoryAsync(this.directory);
		const temporary = await writeTemporaryAsync(this.file, Buffer.from(`${generation}\n`));
		if (isWanted()) {
			renameOver(temporary, this.file);
			await fsyncDirectoryAsync(this.directory);
		} else {
			fs.rmSync(temporary, { force: true });
		}
	}

	/** Lists all generation directories, including incomplete ones. */
	list(): number[] {
		const names = fs.readdirSync(this.directory).filter((name) => GENERATION.test(name));
		return names.map(Number).sort((a, b) => a - b);
	}

	remove(generation: number): void {
		removeLockTable(this.pathOf(generation));
		void removeNowFreeLater(this.pathOf(generation));
	}

	/** Removes all other generations, and temporary files. */
	removeAllBut(kept: number): void {
		for (const generation of this.list().filter((each) => each !== kept)) {
			this.remove(generation);
		}
		removeMatching(this.directory, isTemporary);
	}
}
