/** Reads a configuration file from disk and decodes its text encoding. config/load.ts interprets the content. */
import { readFileSync } from 'node:fs';
import { reasonOf } from '../base/reason.ts';
import { decodeTextFile } from '../base/text-encoding.ts';
import type { ReadFile } from './load.ts';

/** Reads each file only once, because it may be a pipe. */
export function readingOnce(readFile: ReadFile): ReadFile {
	const files = new Map<string, ReturnType<ReadFile>>();
	return (path) => {
		const file = files.get(path) ?? readFile(path);
		files.set(path, file);
		return file;
	};
}

export const readConfigFile: ReadFile = (path) => {
	try {
		return decodeTextFile(readFileSync(path));
	} catch (error) {
		return { ok: false, problem: reasonOf(error) };
	}
};
