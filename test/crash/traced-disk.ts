/**
 * Replays a trace of disk operations (disk-trace.ts), and builds the files that a power cut could leave at any point of it. A change is durable once
 * an fsync that began after it has ended. Any other write is kept, lost, or torn at sector boundaries. In each directory, a random prefix of the
 * creations, renames and removals since its last fsync is kept. Directories themselves are always kept, and empty files are not traced.
 */
import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { must, unreachable } from '../../src/base/assert.ts';
import type { Random } from '../../src/base/random.ts';
import type { Operation } from './disk-trace.ts';

const SECTOR = 512;
const BLOCK = 2 ** 16;
const ZEROS = Buffer.alloc(BLOCK);

/** Changes are numbered by their position in the trace. */
interface Change {
	readonly step: number;
}

/** A write, or a truncation to `offset` if `data` is null. */
interface FileChange extends Change {
	readonly offset: number;
	readonly data: Buffer | null;
}

/** Points each name to a file, or removes the name. */
interface NameChange extends Change {
	readonly names: readonly (readonly [string, TracedFile | null])[];
}

/** The content of a sparse file. A copy shares the blocks of the original until it writes them, so it is valid only until the original changes. */
class Content {
	size: number;
	readonly #blocks: Map<number, Buffer>;
	readonly #owned = new Set<number>();

	constructor(from: Content | null = null) {
		this.size = from?.size ?? 0;
		this.#blocks = new Map(from === null ? [] : from.#blocks);
	}

	apply({ offset, data }: Omit<FileChange, 'step'>): void {
		const bytes = data ?? Buffer.alloc(Math.max(0, this.size - offset));
		for (let done = 0; done < bytes.length;) {
			const index = Math.floor((offset + done) / BLOCK);
			const at = (offset + done) % BLOCK;
			const part = bytes.subarray(done, done + BLOCK - at);
			if (this.#blocks.has(index) || !isZero(part)) {
				part.copy(this.#own(index), at);
			}
			done += part.length;
		}
		this.size = data === null ? offset : Math.max(this.size, offset + data.length);
	}

	save(path: string): void {
		const descriptor = fs.openSync(path, 'w', 0o600);
		for (const [index, block] of this.#blocks) {
			fs.writeSync(descriptor, block, 0, BLOCK, index * BLOCK);
		}
		fs.ftruncateSync(descriptor, this.size);
		fs.closeSync(descriptor);
	}

	#own(index: number): Buffer {
		const found = this.#blocks.get(index) ?? ZEROS;
		const block = this.#owned.has(index) ? found : Buffer.from(found);
		this.#owned.add(index);
		this.#blocks.set(index, block);
		return block;
	}
}

function isZero(part: Buffer): boolean {
	return part.equals(ZEROS.subarray(0, part.length));
}

class TracedFile {
	readonly #durable = new Content();
	#pending: FileChange[] = [];

	change(change: FileChange): void {
		this.#pending.push(change);
	}

	/** Makes the changes in the steps [lo, hi) durable. */
	sync(lo: number, hi: number): void {
		const isCovered = ({ step }: Change): boolean => step >= lo && step < hi;
		for (const change of this.#pending.filter(isCovered)) {
			this.#durable.apply(change);
		}
		this.#pending = this.#pending.filter((change) => !isCovered(change));
	}

	image(random: Random | null): Content {
		const content = new Content(this.#durable);
		for (const change of this.#pending) {
			const fate = random === null ? 'kept' : (['kept', 'lost', 'torn'] as const)[random.below(3)];
			if (fate === 'kept') {
				content.apply(change);
			} else if (fate === 'torn' && random !== null && change.data !== null) {
				tear(content, { offset: change.offset, data: change.data }, random);
			}
		}
		return content;
	}
}

/** Applies a random subset of the write's sectors. */
function tear(content: Content, { offset, data }: { readonly offset: number; readonly data: Buffer }, random: Random): void {
	for (let from = 0; from < data.length;) {
		const to = from + SECTOR - ((offset + from) % SECTOR);
		if (random.below(2) === 0) {
			content.apply({ offset: offset + from, data: data.subarray(from, to) });
		}
		from = to;
	}
}

class TracedDirectory {
	readonly #changes: NameChange[] = [];
	#durableCount = 0;
	/** The names that a running process sees. */
	readonly current = new Map<string, TracedFile | null>();

	change(change: NameChange): void {
		this.#changes.push(change);
		for (const [name, file] of change.names) {
			this.current.set(name, file);
		}
	}

	sync(hi: number): void {
		this.#durableCount = Math.max(this.#durableCount, this.#changes.filter(({ step }) => step < hi).length);
	}

	image(random: Random | null): ReadonlyMap<string, TracedFile | null> {
		const pending = this.#changes.length - this.#durableCount;
		const count = this.#durableCount + (random === null ? pending : random.below(pending + 1));
		return new Map(this.#changes.slice(0, count).flatMap(({ names }) => names));
	}
}

export class TracedDisk {
	readonly #directories = new Map<string, TracedDirectory>();
	/** The step at which each thread's latest fsync began. */
	readonly #fsyncs = new Map<number, number>();
	#step = 0;

	apply({ kind, thread, path, offset, data }: Operation): void {
		const step = ++this.#step;
		const [directory, name] = [this.#directory(dirname(path)), basename(path)];
		switch (kind) {
			case 'note':
				return;
			case 'write':
			case 'write_through':
			case 'truncate': {
				const file = directory.current.get(name) ?? new TracedFile();
				if (directory.current.get(name) !== file) {
					directory.change({ step, names: [[name, file]] });
				}
				file.change({ step, offset, data: kind === 'truncate' ? null : data });
				file.sync(step, kind === 'write_through' ? step + 1 : step);
				return;
			}
			case 'fsync_begin':
				this.#fsyncs.set(thread, step);
				return;
			case 'fsync_end': {
				const began = must(this.#fsyncs.get(thread), 'the beginning of the fsync');
				directory.current.get(name)?.sync(0, began);
				this.#directories.get(path)?.sync(began);
				return;
			}
			case 'rename': {
				// Members rename files only within a directory.
				const renamed = [basename(data.toString()), directory.current.get(name) ?? null] as const;
				directory.change({ step, names: [[name, null], renamed] });
				return;
			}
			case 'remove':
				directory.change({ step, names: [[name, null]] });
				return;
			default:
				unreachable(kind);
		}
	}

	/** Replaces `target` with a crash image of the directory `source`. Without `random`, nothing is lost, as after a kill. */
	saveImage({ source, target }: { readonly source: string; readonly target: string }, random: Random | null): void {
		fs.rmSync(target, { recursive: true, force: true });
		for (const [path, directory] of this.#directories) {
			if (`${path}/`.startsWith(`${source}/`)) {
				const folder = join(target, path.slice(source.length));
				fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
				for (const [name, file] of directory.image(random)) {
					file?.image(random).save(join(folder, name));
				}
			}
		}
	}

	#directory(path: string): TracedDirectory {
		const directory = this.#directories.get(path) ?? new TracedDirectory();
		this.#directories.set(path, directory);
		return directory;
	}
}
