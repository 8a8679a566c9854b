/** Adapts a member that was called as `etcd` to what etcd's users and scripts expect: the default data directory and the process name. */
import { existsSync, writeFileSync } from 'node:fs';
import { orNull } from '../base/reason.ts';
import { withoutSecrets } from '../config/command-line.ts';
import type { Configured } from '../config/load.ts';
import { programArguments } from './program-name.ts';

/** Renames the process, and returns the configuration with etcd's default data directory. An existing NAME.quorate is still used. */
export function becomeEtcd(configured: Configured): Configured {
	renameProcess();
	const { config, settings } = configured;
	const isChosen = settings.some(({ name, text }) => name === 'data-dir' && text !== '') || existsSync(config.dataDir);
	return isChosen ? configured : { ...configured, config: { ...config, dataDir: `${config.name}.etcd` } };
}

/** Scripts find and stop the server with `pgrep -f ^etcd` or `pkill -x etcd`, and audits read its flags from `ps`. */
function renameProcess(): void {
	// /debug/vars shows the title, and cannot find secrets in it once the arguments are joined.
	process.title = ['etcd', ...withoutSecrets(programArguments())].join(' ');
	if (process.platform === 'linux') {
		// Without a writable /proc, the short name stays the start of the title.
		orNull(() => writeFileSync('/proc/self/comm', 'etcd'));
	}
}
