import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { queryObjects } from 'node:v8';
import { saveCodeCache, useCodeCache } from '../../../src/runtime/compiled-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-compiled-'));
after(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'daemon.js');
const cacheDirectory = join(folder, 'kept');
process.env['NODE_COMPILE_CACHE'] = cacheDirectory;
useCodeCache('main');

/** Writes and reloads the module, and calls its export. */
function run(source: string): unknown {
	writeFileSync(file, source);
	const require = createRequire(import.meta.url);
	delete require.cache[file];
	return require(file)();
}

test('runtime: code cache: the cache is written only once', () => {
	run('module.exports = () => 1;');
	saveCodeCache();
	run('module.exports = () => 1;');
	rmSync(join(cacheDirectory, readdirSync(cacheDirectory)[0] ?? ''));
	saveCodeCache();
	assert.deepEqual(readdirSync(cacheDirectory), []);
});

test('runtime: code cache: a different source of the same length does not use the cache', () => {
	run('module.exports = () => 1;');
	saveCodeCache();
	assert.equal(run('module.exports = () => 2;'), 2);
});

test('runtime: code cache: a corrupt cache is ignored, and the source is recompiled', () => {
	run('module.exports = () => 3;');
	saveCodeCache();
	const path = join(cacheDirectory, readdirSync(cacheDirectory)[0] ?? '');
	const bytes = readFileSync(path);
	bytes.fill(0xff, bytes.length / 2);
	writeFileSync(path, bytes);
	assert.equal(run('module.exports = () => 3;'), 3);
});

test('runtime: code cache: it is saved before the sixth full garbage collection', async () => {
	saveCodeCache();
	rmSync(cacheDirectory, { recursive: true });
	run('module.exports = () => 4;');
	for (let collection = 0; collection < 5; collection++) {
		// This runs a full garbage collection, which is reported two event loop iterations later.
		queryObjects(WeakRef);
		await setImmediate();
		await setImmediate();
	}
	assert.ok(existsSync(cacheDirectory));
});
