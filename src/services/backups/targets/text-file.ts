/** Reads a file of keys or credentials in UTF-8, or in UTF-16 with a byte order mark. */
import { readFile } from 'node:fs/promises';
import { encodingOf } from '../../../base/text-encoding.ts';

export async function readTextFile(path: string): Promise<string> {
	const bytes = await readFile(path);
	// Keys are ASCII, so comments can be in any code page.
	return new TextDecoder(encodingOf(bytes)).decode(bytes);
}
