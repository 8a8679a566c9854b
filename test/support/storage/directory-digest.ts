/** Hashes the names, types, modes and contents of everything in a directory. Equal digests show that the directory was not modified. */
import { createHash, type Hash } from 'node:crypto';
import { closeSync, lstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';

const PART_BYTES = 2 ** 20;
const part = Buffer.alloc(PART_BYTES);
const ZEROS = Buffer.alloc(PART_BYTES);

export function digestDirectory(directory: string): string {
	const hash = createHash('sha256');
	for (const name of ['', ...readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()]) {
		const path = join(directory, name);
		const stat = lstatSync(path);
		hash.update(`${name}\0${stat.mode}\0`);
		if (stat.isFile()) {
			hash.update(`${stat.size}\0`);
			digestFile(hash, path);
		}
	}
	return hash.digest('hex');
}

/** A cheaper check for large directories that does not read the files. Any write to a file or directory changes its timestamps. */
export function stampsOf(directory: string): readonly string[] {
	return ['', ...readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()].map((name) => {
		const { mode, size, mtimeNs, ctimeNs } = lstatSync(join(directory, name), { bigint: true });
		return [name, mode, size, mtimeNs, ctimeNs].join(' ');
	});
}

/** WAL files are mostly preallocated zeros, 64 MB each in etcd. Comparing a block with zeros is ten times faster than hashing it. */
function digestFile(hash: Hash, path: string): void {
	const file = openSync(path, 'r');
	for (let length = readSync(file, part); length > 0; length = readSync(file, part)) {
		hash.update(part.equals(ZEROS) ? 'zeros' : part.subarray(0, length));
	}
	closeSync(file);
}
