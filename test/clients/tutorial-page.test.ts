/** Runs all commands of docs/tutorial/getting-started.md in order, as a reader would type them. */
// Needs: curl, etcdctl
import { test } from 'node:test';
import { followPage } from '../support/manual/page-run.ts';
import { stepsOf } from '../support/manual/page-steps.ts';

test('clients: pages: the tutorial: each command works and prints the documented output', async () => {
	await followPage(stepsOf('docs/tutorial/getting-started.md'));
});
