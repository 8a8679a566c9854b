/** Reads and writes small JSON files in the data directory, with a checksum that detects corruption and manual edits. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { FatalError } from '../../base/exit-codes.ts';
import { orNull } from '../../base/reason.ts';
import { replaceFile, unlessMissing } from './durable-files.ts';
import { heldPath } from './held-directories.ts';

export interface ChecksummedFile<T extends object> {
	readonly name: string;
	/** The JSON field that holds the content. */
	readonly field: string;
	/** Describes the content in error messages, as in "cannot read <description>". */
	readonly description: string;
	/** Returns a copy with only the known fields, in a fixed order, so that the checksum is stable. */
	readonly inOrder: (content: T) => T;
}

/** Returns null if the file does not exist. */
export function readChecksummedFile<T extends object>(directory: string, { name, field, description, inOrder }: ChecksummedFile<T>): T | null {
	const path = join(directory, name);
	const text = unlessMissing(() => readFileSync(heldPath(path), 'utf8'));
	if (text === null) {
		return null;
	}
	const content = orNull(() => {
		const file = JSON.parse(text) as Readonly<Record<string, unknown>>;
		const stored = file[field] as T | undefined;
		return stored !== undefined && file['crc32'] === checksumOf(inOrder(stored)) ? inOrder(stored) : null;
	});
	if (content === null) {
		throw new FatalError('data_dir_unusable', `${path}: cannot read ${description}: the file is corrupt or was edited`);
	}
	return content;
}

/** Durable on return. */
export function writeChecksummedFile<T extends object>(directory: string, { name, field, inOrder }: ChecksummedFile<T>, content: T): void {
	const file = { crc32: checksumOf(inOrder(content)), [field]: inOrder(content) };
	replaceFile(join(directory, name), new TextEncoder().encode(`${JSON.stringify(file, null, '\t')}\n`));
}

/** The checksum covers the JSON text, so it depends on field order. */
export function checksumOf(value: object): string {
	return crc32(JSON.stringify(value)).toString(16).padStart(8, '0');
}
