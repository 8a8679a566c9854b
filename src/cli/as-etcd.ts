/** Adapts a member that was called as `etcd` to what etcd's users and scripts expect: the default data directory and the process name. */
import { existsSync } from 'node:fs';
import type { Configured } from '../config/load.ts';
import { programArguments } from '../daemon/program-name.ts';
import { setTitle } from './process-title.ts';

/** Renames the process, and returns the configuration with etcd's default data directory. An existing NAME.quorate is still used. */
export function becomeEtcd(configured: Configured): Configured {
	// Scripts find and stop the server with `pgrep -f ^etcd` or `pkill -x etcd`, and audits read its flags from `ps`.
	setTitle(['etcd', ...programArguments()], 'etcd');
	const { config, settings } = configured;
	const isChosen = settings.some(({ name, text }) => name === 'data-dir' && text !== '') || existsSync(config.dataDir);
	return isChosen ? configured : { ...configured, config: { ...config, dataDir: `${config.name}.etcd` } };
}
