/** Runs the commands of docs/tutorial/classic-guide.md (the etcd 2 guide) verbatim and in order. */
// Tier: extended
import { test } from 'node:test';
import { followPage } from '../support/manual/page-run.ts';
import { stepsOf } from '../support/manual/page-steps.ts';

test('clients: the classic guide: its commands, run in order, work as documented', async () => {
	await followPage(stepsOf('docs/tutorial/classic-guide.md'));
});
