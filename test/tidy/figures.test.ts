/** Checks that the published performance figures match the recorded run in bench/results. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PAGE, withFigures, withGains, withHeadline } from '../../bench/figures/page.ts';
import { readProject } from './source-tree.ts';

test('tidy: figures: docs/reference/performance.md matches the recorded run', () => {
	const page = readProject(PAGE);
	assert.equal(page, withFigures(page, readProject));
});

test('tidy: figures: the tables in README match the recorded runs', () => {
	const readme = readProject('README.md');
	assert.equal(readme, withGains(withHeadline(readme, readProject), readProject));
});
