/** `quorate import`: creates a data directory from an etcd snapshot, a backup or a recovery point (import-pitr.ts). */

import { existsSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { FatalError } from '../../base/exit-codes.ts';
import { runToCompletion } from '../../base/jobs/steps.ts';
import { readConfigFile } from '../../config/file-on-disk.ts';
import type { BackupSettings } from '../../config/settings/backups.ts';
import { withCleanup } from '../../services/backups/cleanup.ts';
import type { RestorePoint } from '../../services/backups/restores/lineage.ts';
import { writeRestoreMarker } from '../../services/backups/restores/marker.ts';
import { runWork } from '../../services/backups/run.ts';
import { BboltFileReader } from '../../storage/etcd/bbolt/file-reader.ts';
import { importSnapshot, inspectSnapshot, type Progress, type SnapshotStatus, storeRevisionOf, throttleProgress } from '../../storage/etcd/import.ts';
import { EtcdSnapshotFile } from '../../storage/etcd/snapshot-file.ts';
import { printOrExit, writeLine } from '../fatal-exit.ts';
import { type ImportArguments, readImportArguments } from './arguments.ts';
import { bootstrapDirectory, directoryFlags } from './bootstrap-directory.ts';
import { bumpLine, defaultBump } from './import-bump.ts';
import { warnOfNewClusterId } from './new-cluster-id.ts';

/** For this long after a restore, importing `latest` prints a warning: it may select a newer backup than the other members imported. */
const RECENT_RESTORE_MILLISECONDS = 24 * 3_600_000;

export async function runImport(argv: readonly string[]): Promise<void> {
	const args = readImportArguments(argv, { environment: process.env, readFile: readConfigFile, isFile });
	switch (args.kind) {
		case 'help':
		case 'error':
			return printOrExit(args);
		case 'import':
			if (args.config.backups !== null) {
				return importBackup(args, args.config.backups);
			}
			process.stdout.write(await importFile(args));
			return;
		case 'import_recovery_point': {
			const { importRecoveryPoint } = await import('./import-pitr.ts');
			return importRecoveryPoint(args);
		}
	}
}

function isFile(path: string): boolean {
	return existsSync(path) && !statSync(path).isDirectory();
}

/** Downloads the backup to a temporary file next to the data directory, since that disk must have space for the data anyway. */
export async function importBackup(args: Extract<ImportArguments, { kind: 'import' }>, settings: BackupSettings): Promise<void> {
	const file = `${resolve(args.config.dataDir)}.backup-${process.pid}.db`;
	mkdirSync(dirname(file), { recursive: true });
	const outcome = await withCleanup(`${file}.part`, () => runWork<'get'>({ task: 'get', where: { settings }, name: args.file, file }));
	if (!outcome.ok) {
		throw new FatalError(outcome.kind === 'settings' ? 'bad_config' : 'snapshot_unusable', outcome.reason);
	}
	process.stdout.write(`Found ${outcome.value.name}\n`);
	const { name, at, clusterId, restoredAt = 0, warnings = [] } = outcome.value;
	for (const warning of warnings) {
		writeLine(`quorate: warning: ${warning}`);
	}
	if (args.file === 'latest' && Date.now() - restoredAt < RECENT_RESTORE_MILLISECONDS) {
		const made = `this backup was made after the restore of ${new Date(restoredAt).toISOString()}`;
		writeLine(`quorate: warning: ${made}. A member of that restored cluster must import the same backup as the others, selected by name`);
	}
	process.stdout.write(await importFile({ ...args, file }, openAndRemove(file), { stateAt: at, source: name }));
	warnOfNewClusterId(args.config.dataDir, clusterId);
}

/** Unlinks the file once it is open, so that it is not left behind if the process crashes. */
function openAndRemove(file: string): EtcdSnapshotFile {
	try {
		return new EtcdSnapshotFile(file);
	} finally {
		rmSync(file, { force: true });
	}
}

/** `origin` is the date and name of the backup, if the file is one. Returns a summary for the user. */
export async function importFile(
	args: Extract<ImportArguments, { kind: 'import' }>,
	file = new EtcdSnapshotFile(args.file),
	origin: Omit<RestorePoint, 'revision'> = { stateAt: null },
): Promise<string> {
	try {
		if (!args.skipHashCheck) {
			file.verifyDigest();
		}
		const reader = withPathInErrors(args.file, () => new BboltFileReader(file));
		const status = withPathInErrors(args.file, () => runToCompletion(inspectSnapshot(reader, reporter('checked'))));
		const imported = args.withoutAuth ? { ...status, auth: null } : status;
		const revision = storeRevisionOf(reader, status);
		const bump =
			args.bumpRevision ?? (await defaultBump(args.config, { revision, source: sourceOf(status), configuredTarget: args.configuredTarget }));
		await makeDirectory(args, reader, imported, bump);
		writeRestoreMarker(args.config.dataDir, { revision, ...origin });
		return summary(args, imported, { revision, bump });
	} finally {
		file.close();
	}
}

function sourceOf({ revision, hash }: SnapshotStatus): string {
	return `snapshot of revision ${revision} with hash ${hash.toString(16)}`;
}

function makeDirectory(
	{ config, file, withoutAuth, leaseSeconds = 0 }: Extract<ImportArguments, { kind: 'import' }>,
	reader: BboltFileReader,
	status: SnapshotStatus,
	bumpRevision: number,
): Promise<number> {
	const { auth, records } = status;
	const report = reporter('imported');
	const compressesValues = config.valueCompression === 'zstd';
	const stateOf = () => ({ source: sourceOf(status), bumpRevision, withoutAuth, leaseSeconds });
	return bootstrapDirectory<number>(config, stateOf, (dataDirectory, founding) =>
		withPathInErrors(file, () =>
			runToCompletion(
				importSnapshot(reader, { dataDirectory, founding, auth, bumpRevision, withV2Access: !withoutAuth, compressesValues, leaseSeconds }, (done) =>
					report(done, records),
				),
			),
		),
	);
}

/** Adds the file's path to errors from the snapshot reader, which mention only a bbolt page. */
function withPathInErrors<T>(path: string, work: () => T): T {
	try {
		return work();
	} catch (error) {
		if (error instanceof FatalError && error.reason === 'snapshot_unusable' && !error.message.startsWith(path)) {
			throw new FatalError('snapshot_unusable', `${path}: ${error.message}`, { cause: error });
		}
		throw error;
	}
}

function reporter(what: string): Progress {
	return throttleProgress((done, of) =>
		writeLine(`quorate: ${what} ${done.toLocaleString('en')} ${of === 0 ? '' : `of ${of.toLocaleString('en')} `}records`),
	);
}

function summary(
	{ config }: Extract<ImportArguments, { kind: 'import' }>,
	status: SnapshotStatus,
	{ revision, bump }: Readonly<Record<'revision' | 'bump', number>>,
): string {
	const { hash, totalKeys, records, leases, auth } = status;
	return `Imported revision ${revision}: ${records} key records, ${leases} leases, into ${config.dataDir}
${auth === null ? '' : accessLine(auth)}Snapshot status, as etcdctl reports it: hash ${hash.toString(16)}, revision ${status.revision}, total keys ${totalKeys}
${bumpLine(revision, bump)}Start the member with --name ${config.name} ${directoryFlags(config)} and the URLs of its cluster.
`;
}

function accessLine({ enabled, users, roles }: NonNullable<SnapshotStatus['auth']>): string {
	return `${users.length} users and ${roles.length} roles; authentication is ${enabled ? 'on' : 'off'}\n`;
}
