import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawTop } from '../../../../src/admin/ctl/extras/top-screen.ts';

const PROBLEM = 'The API worker api/0 of m1 is saturated: set "api-workers: 2" in its configuration file, and restart it.';

test('ctl: top: a narrow terminal shows the whole remedy of a problem', () => {
	const rates = { writesPerSecond: 0, readsPerSecond: 0, newest: { writes: 0, reads: 0 } };
	const lists = { members: [], methods: [], prefixes: [], clients: [], slow: [], hidden: null, problems: [PROBLEM] };
	const figures = { at: 0, cluster: 'c', leader: 'm1', term: 1, revision: 1, ...rates, ...lists };
	const lines = drawTop({ figures, writes: [], reads: [] }, { rows: 24, fit: (text) => text.slice(0, 60), paint: (_, text) => text });
	assert.equal(lines.slice(1, 3).join('').replace('  ', ' '), `! ${PROBLEM}`);
});
