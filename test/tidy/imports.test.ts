/**
 * Links all code with the bundler, because tests are not type-checked and long tests rarely run. Biome checks the imports of packages and types, but
 * it accepts a re-export of a missing name, and a type that is imported as a value.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type BuildFailure, build, type Plugin, transform } from 'esbuild';
import { ROOT } from './source-tree.ts';

/** The bundler would otherwise assume that an unused name is a type. */
const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } };

/** The bundler checks re-exports only in JavaScript. The compiler checks those outside of `test`. */
const STRICT_REEXPORTS: Plugin = {
	name: 'strict-reexports',
	setup: ({ onLoad }) =>
		onLoad({ filter: /\/test\/.*\.ts$/ }, async ({ path }) => {
			const text = readFileSync(path, 'utf8');
			return /^export \{/m.test(text) ? { contents: (await transform(text, { loader: 'ts', tsconfigRaw })).code, loader: 'js' } : null;
		}),
};

test('tidy: imports: every imported file and name exists', async () => {
	const files = globSync('{src,workers,bench,test}/**/*.{ts,tsx,mjs,cjs}', { cwd: ROOT }).filter((path) => !path.endsWith('.d.ts'));
	const { errors } = await build({
		absWorkingDir: ROOT,
		stdin: { contents: files.map((path) => `import './${path}';`).join('\n'), resolveDir: ROOT },
		bundle: true,
		write: false,
		outdir: 'unused',
		format: 'esm',
		platform: 'node',
		packages: 'external',
		logLevel: 'silent',
		tsconfigRaw,
		plugins: [STRICT_REEXPORTS],
		logOverride: { 'import-is-undefined': 'error' },
	}).catch((failure: BuildFailure) => failure);
	assert.deepEqual(
		errors.map(({ location, text }) => `${location?.file}:${location?.line}: ${text}`),
		[],
	);
});
