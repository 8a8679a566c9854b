/** Checks that the list of metrics is complete. Unlike the page's generator, it finds a name wherever it stands, such as in a table or a template. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProject, sourceFiles } from './source-tree.ts';

const NAME = /(?<=['`])(?:quorate|etcd|grpc)_[\w${}]+(?=['`])/g;
const PREFIX_CONSTANT = /const prefix = '\w+'/gi;

test('tidy: metrics: docs/reference/metrics.md lists every metric that the source code names', () => {
	const page = readProject('docs/reference/metrics.md');
	const names = sourceFiles('src', 'workers')
		.filter(({ valueImports }) => valueImports.includes('src/base/metric.ts'))
		.flatMap(({ withoutComments }) => withoutComments.replace(PREFIX_CONSTANT, '').match(NAME) ?? []);
	assert.ok(names.length > 100, `only ${names.length} names were found`);
	const missing = names.filter((name) => !new RegExp(`^\\| \`${name.replace(/\$\{\w+\}/g, '\\w+')}\` `, 'm').test(page));
	assert.deepEqual(missing, []);
});
