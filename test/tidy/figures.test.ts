/** Checks that the published performance figures match the recorded runs in bench/results. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderFigures } from '../../bench/figures/page.ts';
import { readProject } from './source-tree.ts';

for (const [path, content] of Object.entries(renderFigures(readProject))) {
	test(`tidy: figures: ${path} matches the recorded runs`, () => {
		assert.equal(readProject(path), content);
	});
}
