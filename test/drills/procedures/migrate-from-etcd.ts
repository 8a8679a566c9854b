/** Starts quorate on etcd's directories. */
import { takeOver } from '../tasks/takeover.ts';

export const procedure = {
	needs: { startsAsEtcd: true },
	commands: 0,
	restarts: 1,
	run: takeOver,
};
