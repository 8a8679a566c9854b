/**
 * Chooses the amount that an import adds to the revision. Every founding member imports on its own, and all must choose the same amount, so it cannot
 * depend on a clock. The default is a constant, which is too small if an earlier restore has already used it. A backup target shows that.
 */
import { createHash } from 'node:crypto';
import { connect } from 'node:net';
import { FatalError } from '../base/exit-codes.ts';
import { BUMP_REVISION } from '../base/limits.ts';
import type { Config } from '../config/config.ts';
import { splitUrl } from '../config/urls.ts';
import { bootstrapCluster } from '../runtime/cluster-bootstrap.ts';
import { runWork } from '../services/backups/run.ts';

const CONNECT_MILLISECONDS = 2_000;

/** `revision` is that of the imported data. Throws if the default would reuse revisions, and the members cannot agree on more by themselves. */
export async function defaultBump(config: Config, revision: number): Promise<number> {
	const highest = await highestBackedUp(config);
	const needed = BUMP_REVISION * (1 + Math.max(0, Math.round((highest - revision) / BUMP_REVISION)));
	if (needed === BUMP_REVISION || config.initialCluster.length === 1) {
		return needed;
	}
	// The higher backups may come from this very restore, if the other members are already running. They reject a member with another amount.
	const others = config.initialCluster.filter(({ name }) => name !== config.name).flatMap(({ urls }) => urls);
	if ((await Promise.all(others.map(isListening))).includes(true)) {
		return BUMP_REVISION;
	}
	const fact = `an earlier restore has taken this cluster to revision ${highest}, so the default bump would reuse revisions`;
	const late = `If the other members already have this restore, use the --bump-revision that their imports printed instead`;
	throw new FatalError('bad_flag', `nothing was restored: ${fact}: add --bump-revision ${needed} on every machine. ${late}`);
}

/** Returns 0 without a backup target. With several founders, only their own cluster counts, so that a rehearsal on spare machines is not refused. */
async function highestBackedUp(config: Config): Promise<number> {
	if (config.backups === null) {
		return 0;
	}
	const listed = await runWork<'list'>({ task: 'list', where: { settings: config.backups } });
	if (!listed.ok) {
		throw new FatalError(listed.kind === 'settings' ? 'bad_config' : 'snapshot_unusable', listed.reason);
	}
	const { clusterId } = bootstrapCluster(config, (bytes) => createHash('sha1').update(bytes).digest());
	const relevant = listed.value.backups.filter((backup) => config.initialCluster.length === 1 || backup.clusterId === clusterId);
	return relevant.reduce((highest, backup) => Math.max(highest, backup.revision), 0);
}

/** Only connects, because an import has no certificates. */
function isListening(url: string): Promise<boolean> {
	const parts = splitUrl(url);
	if (parts === null) {
		return Promise.resolve(false);
	}
	const socket = connect({ host: parts.host, port: parts.port, timeout: CONNECT_MILLISECONDS });
	return new Promise<boolean>((resolve) => {
		socket.once('connect', () => resolve(true));
		socket.once('timeout', () => resolve(false));
		socket.once('error', () => resolve(false));
	}).finally(() => socket.destroy());
}

/** The line of an import's summary that shows the bump. */
export function bumpLine(revision: number, bump: number): string {
	return bump === 0
		? ''
		: `The cluster continues at revision ${revision + bump} (--bump-revision ${bump}), and the earlier revisions are compacted.\n`;
}
