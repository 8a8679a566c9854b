/** Runs the examples in README.md, docs/reference/api-v2.md and docs/reference/api-v3.md verbatim. */
// Tier: extended
// Needs: curl, etcdctl
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { V2_ERRORS } from '../../src/state/v2/errors.ts';
import { followPage } from '../support/manual/page-run.ts';
import { stepsWithMember } from '../support/manual/page-steps.ts';

for (const page of ['README.md', 'docs/reference/api-v2.md', 'docs/reference/api-v3.md']) {
	test(`clients: pages: ${page}: each example works and prints the documented output`, async () => {
		await followPage(stepsWithMember(page));
	});
}

test('clients: pages: docs/reference/api-v2.md lists exactly the v2 error codes', () => {
	const page = readFileSync(new URL('../../docs/reference/api-v2.md', import.meta.url), 'utf8');
	const rows = [...page.matchAll(/^\| (\d{3}) \| (\d{3}) \| (.+) \|$/gm)].map(([, code, status, message]) => ({
		code: Number(code),
		message,
		status: Number(status),
	}));
	assert.deepEqual(rows, Object.values(V2_ERRORS));
});
