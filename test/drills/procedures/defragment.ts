/** Defragments all members while they serve. */
import { page } from '../site/manual.ts';

export const procedure = {
	freesSpace: true,
	commands: 1,
	restarts: 0,
	async run({ operator }) {
		await operator.perform(page('operations.md').block('etcdctl defrag'));
	},
};
