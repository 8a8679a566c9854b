/**
 * Chooses the amount that an import adds to the revision. Every founding member imports on its own, and all must choose the same amount, so it cannot
 * depend on a clock. The default is a constant, which is too small if an earlier restore has already used it. A backup target shows that.
 */

import { FatalError } from '../../base/exit-codes.ts';
import { BUMP_REVISION } from '../../base/limits.ts';
import { reasonOf } from '../../base/reason.ts';
import type { Config } from '../../config/config.ts';
import type { BackupTargetSettings } from '../../config/settings/backups.ts';
import type { PeerTls } from '../../net/peers/http-client.ts';
import { SILENT } from '../../protocol/interfaces/logger.ts';
import { bootstrapCluster } from '../../runtime/cluster-bootstrap.ts';
import { runWork } from '../../services/backups/run.ts';
import { findStarted } from '../../state/members/joining.ts';
import { writeLine } from '../fatal-exit.ts';
import { openCertificates } from '../preflight/certificates.ts';
import { isReport, queryListedPeers } from '../preflight/listed-peers.ts';

const PEER_MILLISECONDS = 2_000;
const LIST_MILLISECONDS_MAX = 10_000;

export interface Imported {
	readonly revision: number;
	/** As in ImportedState. */
	readonly source: string;
	/** For the import of a local file: the member's backup target. */
	readonly configuredTarget?: BackupTargetSettings | undefined;
}

/** Throws if the default would reuse revisions, and the members cannot agree on more by themselves. */
export async function defaultBump(config: Config, { revision, source, configuredTarget }: Imported): Promise<number> {
	const highest = await (configuredTarget === undefined ? highestBackedUp(config, config.backups) : highestIfReadable(config, configuredTarget));
	const needed = bumpAbove(highest - revision);
	if (needed === BUMP_REVISION || config.initialCluster.length === 1) {
		return needed;
	}
	// The higher backups may come from this very restore, if the other members are already running.
	const used = (await bumpsOfPeers(config, source)).find((bump) => bumpAbove(bump) >= needed);
	if (used !== undefined) {
		return used;
	}
	const fact = `an earlier restore has taken this cluster to revision ${highest}, so the default bump would reuse revisions`;
	const late = `If the other members already have this restore, add the amount that their imports printed instead, probably --bump-revision ${needed - BUMP_REVISION}`;
	throw new FatalError('bad_flag', `nothing was restored: ${fact}: add --bump-revision ${needed} on every machine. ${late}`);
}

/** Returns the bump for a restore that discards this many revisions. */
function bumpAbove(revisions: number): number {
	return BUMP_REVISION * (1 + Math.max(0, Math.round(revisions / BUMP_REVISION)));
}

/** Returns 0 without a backup target. With several founders, only their own cluster counts, so that a rehearsal on spare machines is not refused. */
async function highestBackedUp(config: Config, settings: BackupTargetSettings | null, millisecondsMax?: number): Promise<number> {
	if (settings === null) {
		return 0;
	}
	const listed = await runWork<'list'>({ task: 'list', where: { settings } }, () => {}, millisecondsMax);
	if (!listed.ok) {
		throw new FatalError(listed.kind === 'settings' ? 'bad_config' : 'snapshot_unusable', listed.reason);
	}
	const { clusterId } = bootstrapCluster(config);
	const relevant = listed.value.backups.filter((backup) => config.initialCluster.length === 1 || backup.clusterId === clusterId);
	return relevant.reduce((highest, backup) => Math.max(highest, backup.revision), 0);
}

/** A local file may be the only way to recover while the target is down, so the target must not prevent its import. */
async function highestIfReadable(config: Config, settings: BackupTargetSettings): Promise<number> {
	const result = await highestBackedUp(config, settings, LIST_MILLISECONDS_MAX).catch(reasonOf);
	if (typeof result === 'number') {
		return result;
	}
	const advice = 'If this cluster was restored before, repeat the import with a larger --bump-revision';
	writeLine(`quorate: warning: the backup target could not be listed within ${LIST_MILLISECONDS_MAX} ms (${result}). ${advice}`);
	return 0;
}

/** Returns the bumps of the running founders that have imported the same source. */
async function bumpsOfPeers(config: Config, source: string): Promise<readonly number[]> {
	const responses = await queryListedPeers(config, await peerTlsOf(config), PEER_MILLISECONDS);
	const { clusterId, memberId } = bootstrapCluster(config);
	const own = responses.filter(isReport).filter((report) => report.clusterId === clusterId);
	// If this member has run beside them or was removed, they belong to an earlier restore of the same source.
	const waiting = findStarted(memberId, own) === null ? own.filter(({ members }) => members.some(({ id }) => id === memberId)) : [];
	const states = waiting.map(({ restoredState = '' }) => restoredState);
	return states.filter((state) => state.startsWith(`${source}, `)).map((state) => Number(/, --bump-revision (\d+)/.exec(state)?.[1] ?? 0));
}

/** The files may be missing, for example if they were in the old data directory. The peers then count as not running. */
function peerTlsOf(config: Config): Promise<PeerTls> {
	return openCertificates(config, SILENT).then(
		({ peer }) => peer,
		() => null,
	);
}

/** The line of an import's summary that shows the bump. */
export function bumpLine(revision: number, bump: number): string {
	return bump === 0
		? ''
		: `The cluster continues at revision ${revision + bump} (--bump-revision ${bump}), and the earlier revisions are compacted.\n`;
}
