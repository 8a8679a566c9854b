import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sizeText } from '../../../src/base/text/quantities.ts';

test('base: quantities: halves round to even, as in etcdutl', () => {
	assert.deepEqual([20_480, 21_500, 20_600, 2_147_483_648].map(sizeText), ['20 kB', '22 kB', '21 kB', '2.1 GB']);
});
