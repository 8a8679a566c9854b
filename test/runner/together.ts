/**
 * Runs several test files in one process, which run-files.ts starts. TEST_FILES lists their paths, relative to the repository root. Each file becomes
 * a suite, so that its hooks apply only to its own tests.
 */
import { resolve } from 'node:path';
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';

for (const file of (process.env['TEST_FILES'] ?? '').split(' ')) {
	describe(file, async () => {
		await import(pathToFileURL(resolve(file)).href);
	});
}
