/** Records the disk operations of several processes in one trace (disk-trace.c), in which a test can also note its own events. Linux only. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { must } from '../../src/base/assert.ts';
import { makeTempDirectory } from '../support/cleanup.ts';

/** In the order of the kinds in disk-trace.c. A `write_through` is a write with O_DSYNC. */
const KINDS = ['note', 'write', 'truncate', 'fsync_begin', 'fsync_end', 'rename', 'remove', 'write_through'] as const;
const HEADER_BYTES = 24;
const SOURCE = fileURLToPath(new URL('./disk-trace.c', import.meta.url));

export interface Operation {
	readonly kind: (typeof KINDS)[number];
	readonly thread: number;
	/** Relative to the traced directory. Empty for a note. */
	readonly path: string;
	/** The offset of a write, or the size after a truncation. */
	readonly offset: number;
	/** The written bytes, the new path of a rename, or the text of a note. */
	readonly data: Buffer;
}

export class DiskTrace {
	readonly #directory: string;
	readonly #file: string;
	readonly #library: string;

	/** Traces the files under `directory`, which must be empty. */
	constructor(directory: string) {
		const own = makeTempDirectory('disk-trace');
		this.#directory = directory;
		this.#file = join(own, 'trace');
		this.#library = join(own, 'disk-trace.so');
		writeFileSync(this.#file, '');
		execFileSync('gcc', ['-O2', '-Wall', '-Wextra', '-Werror', '-shared', '-fPIC', '-o', this.#library, SOURCE, '-ldl']);
	}

	/** Adds the tracing to a process's environment. The tracer is loaded first, so that a traced fsync includes any injected delay. */
	environment(others: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
		const preloaded = `${this.#library} ${others['LD_PRELOAD'] ?? ''}`.trim();
		return { ...others, LD_PRELOAD: preloaded, TRACE_FILE: this.#file, TRACE_DIRECTORY: this.#directory };
	}

	note(text: string): void {
		const header = Buffer.alloc(HEADER_BYTES);
		header.writeUInt32LE(Buffer.byteLength(text), 20);
		appendFileSync(this.#file, Buffer.concat([header, Buffer.from(text)]));
	}

	read(): readonly Operation[] {
		const bytes = readFileSync(this.#file);
		const local = (path: Buffer): string => (path.length === 0 ? '' : relative(this.#directory, path.toString()));
		const operations: Operation[] = [];
		for (let at = 0; at < bytes.length;) {
			const kind = must(KINDS[bytes.readUInt32LE(at)], 'a known kind of operation');
			const dataAt = at + HEADER_BYTES + bytes.readUInt32LE(at + 16);
			const end = dataAt + bytes.readUInt32LE(at + 20);
			const data = bytes.subarray(dataAt, end);
			operations.push({
				kind,
				thread: bytes.readUInt32LE(at + 4),
				path: local(bytes.subarray(at + HEADER_BYTES, dataAt)),
				offset: Number(bytes.readBigUInt64LE(at + 8)),
				data: kind === 'rename' ? Buffer.from(local(data)) : data,
			});
			at = end;
		}
		return operations;
	}
}
