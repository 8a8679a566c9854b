/** Stops a member, and defragments its directory as root. */
import { page } from '../site/manual.ts';

export const procedure = {
	freesSpace: true,
	commands: 1,
	restarts: 1,
	async run({ site, operator, dice }) {
		const server = dice.pick(site.members);
		await server.service.stop();
		await operator.perform(page('../reference/ctl.md', 'etcdutl').block('etcdutl defrag').replace('default.etcd', server.dataDir), { on: server });
		await operator.start([server]);
	},
};
