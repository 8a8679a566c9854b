/** Many open dashboards during writes. `npm run bench -- load dashboards` measures what they cost the writers. */
import { test } from 'node:test';
import { isFullForm } from '../../support/full-form.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { withPages } from '../../support/monitoring/page-readers.ts';

const PAGES = 20;
const WRITES = 80;

test('dashboard: pages: twenty open pages all receive state updates during writes', async () => {
	await withCluster(isFullForm ? 3 : 1, {}, async (cluster) => {
		const { client } = await cluster.leader();
		const urls = cluster.members.map(({ clientUrl }) => clientUrl);
		const write = async () => {
			for (let i = 0; i < WRITES; i++) {
				await client.put(`k${i}`, 'v');
			}
		};
		// withPages asserts that every page has received the state.
		await withPages(PAGES, urls, write, { isIdle: false });
	});
});
