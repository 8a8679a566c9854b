/** Runs the recipes of docs/how-to/recipes.md verbatim. */
// Tier: extended
import { test } from 'node:test';
import { followPage } from '../support/manual/page-run.ts';
import { stepsOf } from '../support/manual/page-steps.ts';
import { useCluster } from '../support/members/cluster.ts';

const cluster = useCluster(1);

test('clients: pages: docs/how-to/recipes.md: each variant of each recipe works and prints the documented output', async () => {
	const { clientUrl } = await cluster().leader();
	await followPage(stepsOf('docs/how-to/recipes.md'), Number(new URL(clientUrl).port));
});
