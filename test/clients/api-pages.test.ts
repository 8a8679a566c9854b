/** Runs the examples in README.md, docs/reference/api-v2.md and docs/reference/api-v3.md verbatim. */
// Tier: extended
// Needs: curl, etcdctl
import { test } from 'node:test';
import { followPage } from '../support/manual/page-run.ts';
import { stepsWithMember } from '../support/manual/page-steps.ts';

for (const page of ['README.md', 'docs/reference/api-v2.md', 'docs/reference/api-v3.md']) {
	test(`clients: pages: ${page}: each example works and prints the documented output`, async () => {
		await followPage(stepsWithMember(page));
	});
}
