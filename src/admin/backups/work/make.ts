/**
 * Makes one backup of a running member: exports the store as of its latest LMDB commit, uploads the file to the target, then downloads and verifies
 * it. A backup that fails verification is removed. Runs in the backup process (process.ts).
 */
import { createReadStream } from 'node:fs';
import { mkdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ReadView } from '../../../base/engine.ts';
import type { BackupSettings } from '../../../config/settings/backups.ts';
import { exportStore } from '../../../storage/etcd/export-job.ts';
import { ExportProgress } from '../../../storage/fs/export-progress.ts';
import { headroomBytesAt } from '../../../storage/fs/full-disk.ts';
import { BACKUP_FOLDER } from '../../../storage/store/work-folders.ts';
import { isAbandoned, lastRestoreAt, lineageOf, type Restore } from '../restores/lineage.ts';
import { readRestores } from '../restores/records.ts';
import { unencryptedName } from '../targets/encryption.ts';
import { TargetError } from '../targets/error.ts';
import { type OpenedTarget, openTarget } from '../targets/open.ts';
import { folderOf, readName, writeName } from './backup-name.ts';
import { fetchBackup } from './fetch.ts';
import { BackupTracker, type ReportBackup } from './progress.ts';
import { expiredAfterRestores } from './retention.ts';
import { createThrottle, type Pause, withPauses } from './throttle.ts';
import { type Expected, hashOf, verifyBackupFile } from './verify.ts';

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
	/** Start time in Unix milliseconds. */
	readonly at: number;
	readonly revision: number;
	/** Size before encryption. */
	readonly bytes: number;
	readonly isRestored: boolean;
	/** How long the backup took. */
	readonly milliseconds: number;
}

/** Free space needed, as a multiple of the backup's size. A test restore needs space for a second store as well as the backup file. */
const SPACE_FACTOR = { opened: 1.1, restored: 3 } as const;

export async function makeBackup(job: MakeJob, now: () => number = Date.now, report: ReportBackup = () => {}): Promise<MadeBackup> {
	const began = performance.now();
	const throttle = createThrottle();
	const tracker = new BackupTracker(report, now);
	const pause = (): void => {
		tracker.reportIfDue();
		throttle();
	};
	const time = Math.floor(now() / 1_000) * 1_000;
	const opened = await openTarget(job.settings);
	const restores = await readRestores(opened.raw, job.clusterId);
	// Even if this clock is behind, the backup's time must not precede the last restore, or that restore would seem to have undone its writes.
	const at = Math.max(time, Math.ceil(lastRestoreAt(restores) / 1_000) * 1_000);
	const folder = join(job.dataDirectory, 'spool', BACKUP_FOLDER);
	await rm(folder, { recursive: true, force: true });
	checkFreeSpace(job.dataDirectory, job.usedBytes, job.restores);
	await mkdir(folder, { recursive: true, mode: 0o700 });
	try {
		// Prune first, which may free space on a full target.
		await prune(job, opened, restores, now());
		const file = join(folder, 'snapshot.db');
		const { digest, expected } = exportTo(file, job, tracker, pause);
		const name = writeName({ clusterId: job.clusterId, at, ...expected });
		const { size } = await stat(file);
		await opened.target.put(name, withPauses(tracker.count('upload', withDigest(file, digest)), pause));
		await rm(file);
		await verifyOrRemove(opened, name, () => verify({ opened, name, folder, expected, restores: job.restores, pause, tracker }));
		await prune(job, opened, restores, now());
		const milliseconds = Math.round(performance.now() - began);
		return { name, at, revision: expected.revision, bytes: size + digest.length, isRestored: job.restores, milliseconds };
	} finally {
		await rm(folder, { recursive: true, force: true });
	}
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

interface VerifyOptions {
	readonly opened: OpenedTarget;
	readonly name: string;
	readonly folder: string;
	readonly expected: Expected;
	readonly restores: boolean;
	readonly pause: Pause;
	readonly tracker?: BackupTracker;
}

/** Verifies the stored copy, by downloading it from the target. */
export async function verify({ opened, name, folder, expected, restores, pause, tracker }: VerifyOptions): Promise<void> {
	const file = join(folder, 'opened.db');
	try {
		const content = opened.target.get(name);
		await fetchBackup(withPauses(tracker?.count('verify', content) ?? content, pause), file, { isKept: false });
		verifyBackupFile(file, { expected, restoreTo: restores ? join(folder, 'restored') : null, pause });
	} finally {
		await rm(file, { force: true });
	}
}

async function verifyOrRemove({ target }: OpenedTarget, name: string, open: () => Promise<void>): Promise<void> {
	try {
		await open();
	} catch (error) {
		if (error instanceof TargetError && error.kind === 'damaged') {
			await target.remove(name).catch(() => {});
			throw new TargetError('damaged', `${name} failed verification and was removed: ${error.message}`, { cause: error });
		}
		throw error;
	}
}

/** Removes this cluster's expired backups, including unencrypted ones made before a key was configured. */
async function prune({ settings, clusterId }: MakeJob, { raw }: OpenedTarget, restores: readonly Restore[], now: number): Promise<void> {
	const lineage = lineageOf(restores);
	const entries = await raw.list(folderOf(clusterId));
	const backups = entries.flatMap(({ name }) => {
		const read = readName(unencryptedName(name));
		return read === null ? [] : [{ name, at: read.at, isAbandoned: isAbandoned(read, lineage) }];
	});
	for (const { name } of expiredAfterRestores(backups, settings, now)) {
		await raw.remove(name);
	}
}
