/**
 * Makes one backup of a running member: exports the store as of its latest LMDB commit, uploads the file to the target, then downloads and verifies
 * it. A backup that was not verified is removed. Runs in the backup process (process.ts).
 */
import { createReadStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ReadView } from '../../../base/engine.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { BackupSettings } from '../../../config/settings/backups.ts';
import { exportStore } from '../../../storage/etcd/export-job.ts';
import { ensureDirectory } from '../../../storage/fs/durable-files.ts';
import { ExportProgress } from '../../../storage/fs/export-progress.ts';
import { headroomBytesAt } from '../../../storage/fs/full-disk.ts';
import { heldPath } from '../../../storage/fs/held-directories.ts';
import { BACKUP_FOLDER } from '../../../storage/store/work-folders.ts';
import { type Clocks, isInFuture, SYSTEM_CLOCKS } from '../clock.ts';
import { lastRestoreAt } from '../restores/lineage.ts';
import { type RecordedRestore, readRestores } from '../restores/records.ts';
import { unencryptedName } from '../targets/encryption.ts';
import { TargetError } from '../targets/error.ts';
import { type OpenedTarget, openTarget } from '../targets/open.ts';
import { folderOf, writeName } from './backup-name.ts';
import { fetchBackup } from './fetch.ts';
import { type Dated, type ListedBackup, lastDatedOf, missingKeyError, readBackups } from './listing.ts';
import { BackupTracker, type ReportBackup } from './progress.ts';
import { expiredAfterRestores } from './retention.ts';
import { createThrottle, type Pause, withPauses } from './throttle.ts';
import { type Expected, hashOf, type VerifyFileOptions, verifyBackupFile } from './verify.ts';

export interface MakeJob {
	readonly task: 'make';
	readonly settings: BackupSettings;
	readonly dataDirectory: string;
	/** The directory of the store's current LMDB files. It changes whenever the member installs a snapshot or defragments. */
	readonly store: string;
	/** Bytes in use in the store. */
	readonly usedBytes: number;
	readonly clusterId: string;
	/** Whether to also test-restore the backup and compare its hash. */
	readonly restores: boolean;
}

export interface MadeBackup {
	readonly name: string;
	/** The date in the name, in Unix milliseconds. */
	readonly at: number;
	readonly revision: number;
	/** Size before encryption. */
	readonly bytes: number;
	readonly isRestored: boolean;
	/** How long the backup took. */
	readonly milliseconds: number;
	/** The cluster's backup with the latest date. */
	readonly lastDated: Dated | null;
}

/** Free space needed, as a multiple of the backup's size. A test restore needs space for a second store as well as the backup file. */
const SPACE_FACTOR = { opened: 1.1, restored: 3 } as const;

export async function makeBackup(job: MakeJob, { now, monotonic }: Clocks = SYSTEM_CLOCKS, report: ReportBackup = () => {}): Promise<MadeBackup> {
	const began = monotonic();
	const throttle = createThrottle();
	const tracker = new BackupTracker(report, monotonic);
	const pause = (): void => {
		tracker.reportIfDue();
		throttle();
	};
	const time = now();
	const opened = await openTarget(job.settings);
	const restores = await readRestores(opened.raw, job.clusterId);
	const folder = heldPath(job.dataDirectory, 'spool', BACKUP_FOLDER);
	await rm(folder, { recursive: true, force: true });
	checkFreeSpace(job.dataDirectory, job.usedBytes, job.restores);
	ensureDirectory(folder);
	try {
		// Prune first, which may free space on a full target.
		const backups = await prune(job, opened, { restores, now: now(), made: null });
		const refusal = missingKeyError(backups, job.settings.keyFile);
		if (refusal !== null) {
			throw refusal;
		}
		const file = join(folder, 'snapshot.db');
		const { digest, expected } = exportTo(file, job, tracker, pause);
		const at = dateOf({ time, revision: expected.revision }, backups, restores);
		const name = writeName({ clusterId: job.clusterId, at, ...expected });
		const { size } = await stat(file);
		await opened.target.put(name, withPauses(tracker.count('upload', withDigest(file, digest)), pause));
		await rm(file);
		await verifyOrRemove(opened, name, tracker, { folder, expected, restores: job.restores, pause });
		const lastDated = lastDatedOf(await prune(job, opened, { restores, now: now(), made: name }));
		const milliseconds = Math.round(monotonic() - began);
		return { name, at, revision: expected.revision, bytes: size + digest.length, isRestored: job.restores, milliseconds, lastDated };
	} finally {
		await rm(folder, { recursive: true, force: true });
	}
}

/** Returns the date for a backup's name, in whole seconds. It is the start time, unless the order of the backups requires a later date. */
function dateOf(
	{ time, revision }: { readonly time: number; readonly revision: number },
	backups: readonly ListedBackup[],
	restores: readonly RecordedRestore[],
): number {
	// v2 keys, leases and users change without a new revision, so only the date can order backups with the same revision.
	const history = lastRestoreAt(restores);
	const previous = backups.findLast((backup) => backup.restoredAt === history && backup.revision === revision);
	// A restore record without `earlier` assigns a backup to a history by its date.
	const restoredAt = lastRestoreAt(restores.filter(({ at, earlier }) => earlier === undefined || !isInFuture(at, time)));
	return 1_000 * Math.max(Math.floor(time / 1_000), Math.ceil(restoredAt / 1_000), (previous?.at ?? 0) / 1_000 + 1);
}

/** Throws if a backup could fill the disk that holds `directory`. `bytes` is the size of the store or of the backup file. */
export function checkFreeSpace(directory: string, bytes: number, restores: boolean): void {
	const freeBytes = headroomBytesAt(directory);
	const needed = bytes * (restores ? SPACE_FACTOR.restored : SPACE_FACTOR.opened);
	if (freeBytes !== null && freeBytes < needed) {
		const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;
		const why = `a backup temporarily needs ${mebibytes(needed)}, but only ${mebibytes(Math.max(0, freeBytes))} is available`;
		throw new TargetError('full', `not enough free space in ${directory}: ${why}`);
	}
}

interface Exported {
	readonly digest: Buffer;
	readonly expected: Expected;
}

function exportTo(file: string, { store, dataDirectory, restores }: MakeJob, tracker: BackupTracker, pause: Pause): Exported {
	const seen: { expected: Expected | null } = { expected: null };
	const inspect = (view: ReadView): void => {
		seen.expected = hashOf(view, pause);
	};
	// The file can be many times as large as a compressed store. Its size is known after the first write.
	const progress = new ExportProgress();
	const checkAndPause = (): void => {
		if (tracker.progress.totalBytes === 0 && progress.size > 0) {
			checkFreeSpace(dataDirectory, progress.size, restores);
		}
		tracker.progress = { step: 'export', bytes: progress.written, totalBytes: progress.size };
		pause();
	};
	const digest = exportStore({ store, file, progress: progress.memory }, { inspect, pause: checkAndPause, isOtherProcess: true });
	if (digest === null || seen.expected === null) {
		throw new TypeError('the export ended without a result although it was not canceled');
	}
	return { digest: Buffer.from(digest, 'hex'), expected: seen.expected };
}

/** Appends the digest, as etcdctl snapshot save does. */
async function* withDigest(file: string, digest: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
	yield* createReadStream(file, { highWaterMark: 2 ** 20 }) as AsyncIterable<Buffer>;
	yield digest;
}

interface VerifyOptions extends Pick<VerifyFileOptions, 'expected' | 'pause'> {
	readonly folder: string;
	readonly restores: boolean;
}

/** Verifies the stored copy, by downloading it from the target. */
export async function verify(content: AsyncIterable<Uint8Array>, { folder, expected, restores, pause }: VerifyOptions): Promise<void> {
	const file = join(folder, 'opened.db');
	try {
		await fetchBackup(withPauses(content, pause), file, { isKept: false });
		verifyBackupFile(file, { expected, restoreTo: restores ? join(folder, 'restored') : null, pause });
	} finally {
		await rm(file, { force: true });
	}
}

/** Also removes a backup that could not be verified, because it would count as a good one and displace verified backups. */
async function verifyOrRemove({ target }: OpenedTarget, name: string, tracker: BackupTracker, options: VerifyOptions): Promise<void> {
	try {
		await verify(tracker.count('verify', target.get(name)), options);
	} catch (error) {
		const isRemoved = await target.remove(name).then(
			() => true,
			() => false,
		);
		const kind = error instanceof TargetError ? error.kind : 'away';
		const what = `${kind === 'damaged' ? 'failed verification' : 'could not be verified'} and ${isRemoved ? 'was' : 'could not be'} removed`;
		throw new TargetError(kind, `${name} ${what}: ${reasonOf(error)}`, { cause: error });
	}
}

interface Pruning {
	readonly restores: readonly RecordedRestore[];
	readonly now: number;
	/** The backup that was just made, or null before it is made. */
	readonly made: string | null;
}

/** Removes this cluster's expired backups, including unencrypted ones made before a key was configured. Returns the remaining backups. */
async function prune({ settings, clusterId }: MakeJob, { raw }: OpenedTarget, { restores, now, made }: Pruning): Promise<readonly ListedBackup[]> {
	const backups = await readBackups(raw, folderOf(clusterId), restores);
	// After a rollback under a leader of 0.9.0, the backup that was made last does not have the highest revision.
	const spared = made ?? unencryptedName(lastDatedOf(backups)?.name ?? '');
	const expired = new Set(expiredAfterRestores(backups, settings, now).filter(({ name }) => unencryptedName(name) !== spared));
	for (const { name } of expired) {
		await raw.remove(name);
	}
	return backups.filter((backup) => !expired.has(backup));
}
