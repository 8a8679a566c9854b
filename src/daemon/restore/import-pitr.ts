/** `quorate import --from TARGET`: point-in-time recovery (PITR) into a new data directory. services/backups/pitr/restore.ts does the restore. */

import { FatalError } from '../../base/exit-codes.ts';
import { BUMP_REVISION } from '../../base/limits.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { BaseName } from '../../services/backups/archive-names.ts';
import { readArchiverRecord, readCoverage } from '../../services/backups/pitr/archiver-record.ts';
import { describeCoverage, showTime } from '../../services/backups/pitr/catalog.ts';
import { type Restored, RevisionInOtherBase, readChains, restoreToPoint } from '../../services/backups/pitr/restore.ts';
import { writeRestoreMarker } from '../../services/backups/restores/marker.ts';
import { readRestoresAndForced } from '../../services/backups/restores/records.ts';
import { TargetError } from '../../services/backups/targets/error.ts';
import { type OpenedTarget, openTarget } from '../../services/backups/targets/open.ts';
import { throttleProgress } from '../../storage/etcd/import.ts';
import { writeLine } from '../fatal-exit.ts';
import type { ImportArguments } from './arguments.ts';
import { bootstrapDirectory, directoryFlags } from './bootstrap-directory.ts';
import { bumpLine, defaultBump } from './import-bump.ts';
import { warnOfNewClusterId } from './new-cluster-id.ts';

type RestoreArguments = Extract<ImportArguments, { kind: 'import_recovery_point' }>;

interface Attempt {
	readonly bumpRevision: number;
	readonly base?: BaseName;
}

type Bumped = Restored & Pick<Attempt, 'bumpRevision'>;

/** The revision of a point in time is known only after the replay. Thrown if that revision needs another bump than the attempt has used. */
class OtherBumpNeeded extends Error {
	readonly bumpRevision: number;

	constructor(bumpRevision: number) {
		super(`the revision must be bumped by ${bumpRevision}`);
		this.bumpRevision = bumpRevision;
	}
}

/** Prints warnings and errors. They do not stop the restore, but the operator should see them. */
const STDERR_LOGGER: Logger = {
	log: (level, message, fields) => (level === 'warn' || level === 'error' ? writeLine(`quorate: ${message} ${JSON.stringify(fields ?? {})}`) : null),
	isEnabled: () => false,
};

export async function importRecoveryPoint(args: RestoreArguments): Promise<void> {
	try {
		const opened = await openTarget(args.target);
		const archiver = await readArchiverRecord(opened.target);
		const restored = await restore(args, opened);
		writeRestoreMarker(args.config.dataDir, restored);
		for (const warning of restored.warnings) {
			writeLine(`quorate: warning: ${warning}`);
		}
		process.stdout.write(summary(args, restored));
		if (archiver !== null) {
			warnOfNewClusterId(args.config.dataDir, archiver.cluster);
		}
	} catch (error) {
		throw error instanceof TargetError ? new FatalError(error.kind === 'settings' ? 'bad_config' : 'snapshot_unusable', error.message) : error;
	}
}

async function restore({ config, point, withoutAuth, bumpRevision }: RestoreArguments, { target, raw }: OpenedTarget): Promise<Bumped> {
	const restores = await readRestoresAndForced(raw);
	if (point === null) {
		const covered = await readCoverage(target);
		const chains = await readChains(target, covered, restores);
		const available = chains.length === 0 ? 'the target has no log archive' : `the log archive covers ${describeCoverage(chains, covered)}`;
		const choices = chains.length === 0 ? 'name a backup, such as latest' : 'add --at TIME or --at-revision REVISION, or name a backup';
		throw new FatalError('bad_flag', `nothing was restored: ${available}; ${choices}`);
	}
	const progress = throttleProgress((done, of) =>
		writeLine(`quorate: replayed ${done.toLocaleString('en')} of ${of.toLocaleString('en')} log entries`),
	);
	const stateOf = (restored: Bumped) => ({
		source: sourceOf(restored),
		bumpRevision: restored.bumpRevision,
		withoutAuth,
	});
	const attempt = async (options: Attempt, isBumpFinal: boolean): Promise<Bumped> => {
		try {
			return await bootstrapDirectory(config, stateOf, async (dataDirectory, founding) => {
				const restored = await restoreToPoint(
					{ recoveryPoint: point, dataDirectory, founding, withoutAuth, restores, ...options },
					{ target, logger: STDERR_LOGGER, progress },
				);
				const needed = isBumpFinal ? options.bumpRevision : await defaultBump(config, { revision: restored.revision, source: sourceOf(restored) });
				if (needed !== options.bumpRevision) {
					throw new OtherBumpNeeded(needed);
				}
				return { ...restored, bumpRevision: needed };
			});
		} catch (error) {
			if (error instanceof RevisionInOtherBase && options.base === undefined) {
				return attempt({ ...options, base: error.base }, isBumpFinal);
			}
			if (error instanceof OtherBumpNeeded) {
				return attempt({ ...options, bumpRevision: error.bumpRevision }, true);
			}
			throw error;
		}
	};
	return attempt({ bumpRevision: bumpRevision ?? BUMP_REVISION }, bumpRevision !== null);
}

function sourceOf({ revision, hash, index, term }: Restored): string {
	return `archived log at revision ${revision} with hash ${hash}, entry ${index} of term ${term}`;
}

function summary({ config }: RestoreArguments, { revision, hash, time, bumpRevision }: Bumped): string {
	const last = time === null ? '' : `, last written at ${showTime(time)}`;
	return `Restored revision ${revision}${last}, into ${config.dataDir}
The hash of the keys, which must be the same on all machines: ${hash}
${bumpLine(revision, bumpRevision)}Start the member with --name ${config.name} ${directoryFlags(config)} and the URLs of its cluster.
`;
}
