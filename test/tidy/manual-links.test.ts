/** The program, the alert rules, the chart and the other configuration files may refer only to pages and headings that an installed package has. */
import assert from 'node:assert/strict';
import { existsSync, globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DOCUMENTS, headingsOf } from './documents.ts';
import { ROOT, readJson, readProject } from './source-tree.ts';

const REFERENCE = /\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g;
/** The Debian package and the archive take their documents from the same list (src/packaging/manual.ts). */
const { files: PACKAGED } = readJson<{ files: readonly string[] }>('package.json');

function isPackaged(path: string): boolean {
	return existsSync(join(ROOT, path)) && PACKAGED.some((file) => path === file || path.startsWith(`${file}/`));
}

test('tidy: manual links: every page and heading that the product names is in the packages', () => {
	const references = globSync('{src,workers,config}/**', { cwd: ROOT })
		.filter((path) => statSync(join(ROOT, path)).isFile())
		.flatMap((path) => [...readProject(path).matchAll(REFERENCE)].map(([, page = '', heading = '']) => ({ path, page, heading })));
	assert.ok(
		references.some(({ heading }) => heading !== ''),
		'no reference to a heading was found',
	);
	assert.deepEqual(
		references.filter(({ page, heading }) => !isPackaged(page) || (heading !== '' && !headingsOf(page).has(heading))),
		[],
	);
});

test("tidy: manual links: the packages include every file that the README and the user's manual link to", () => {
	const missing = DOCUMENTS.filter(({ path }) => /^(README\.md|docs\/(?!internals\/))/.test(path)).flatMap(({ path, links }) =>
		links.filter(({ target }) => !isPackaged(target)).map(({ target }) => `${path}: ${target}`),
	);
	assert.deepEqual(missing, []);
});
