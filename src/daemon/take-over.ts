/**
 * Takeover: a member that starts on an etcd data directory converts the keys, leases, users, members and log to its own format. It keeps the member
 * and cluster IDs. It never modifies etcd's files, so you can roll back by deleting the barrier (etcd-barrier.ts) and starting etcd again. After
 * that, the operator must choose which data to keep.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { FatalError } from '../base/exit-codes.ts';
import type { Config } from '../config/config.ts';
import { electionTicks } from '../config/ticks.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import { minTtlSeconds } from '../state/lease/ttl-bounds.ts';
import type { DataDirectory } from '../storage/data-dir/data-directory.ts';
import { createEtcdBarrier, createTakeoverBarrier, ETCD_FOLDER, TAKEOVER_BARRIER } from '../storage/data-dir/etcd-barrier.ts';
import { removePartialData } from '../storage/data-dir/partial-data.ts';
import {
	readEtcdWalPath,
	readTakeoverRecord,
	TAKEOVER_FILE,
	type TakeoverRecord,
	writeEtcdWalPath,
	writeTakeoverRecord,
} from '../storage/data-dir/takeover-record.ts';
import { writeV2Default, writeV2Forwarding } from '../storage/data-dir/v2-default.ts';
import { inspectSnapshot, type Progress, throttleProgress } from '../storage/etcd/import.ts';
import { type DatabaseLock, lockDatabase } from '../storage/etcd/takeover/database-lock.ts';
import { fingerprintOf, listMemberFolder } from '../storage/etcd/takeover/member-folder.ts';
import { planTakeover } from '../storage/etcd/takeover/plan.ts';
import { type EtcdSource, openEtcd } from '../storage/etcd/takeover/source.ts';
import { writeTakeover } from '../storage/etcd/takeover/write.ts';
import { runInTimeSlices } from '../storage/etcd/time-slices.ts';
import { slotOf } from '../storage/etcd/wal/slots.ts';
import { findMovedDirectory, heldPath } from '../storage/fs/held-directories.ts';
import { markCleanStop } from '../storage/fs/run-marks.ts';

export interface TakeoverConfig extends Config {
	/** The value of --enable-v2, or null if it was not given. */
	readonly v2Flag: boolean | null;
}

const DELETION_CHECK_MILLISECONDS = 5_000;

/** Called at every startup if the directory contains etcd's data. etcd's database stays locked while this process runs. */
export async function handleEtcdData(config: TakeoverConfig, directory: DataDirectory, logger: Logger): Promise<void> {
	const lock = await lockDatabase(listMemberFolder(directory.path));
	if (lock.problem !== null) {
		logger.log('warn', "cannot lock etcd's database: make sure that no etcd is running on this data directory", { error: lock.problem });
	}
	try {
		await (directory.needsTakeover ? takeOver(config, directory, logger) : refuseIfDiverged(directory.path, config.walDir));
	} catch (error) {
		lock.release();
		throw error;
	}
	// This must follow the checks. After a rollback, a refused start of quorate must not lock etcd out.
	const problem = createTakeoverBarrier(heldPath(directory.path));
	if (problem !== null) {
		logger.log('warn', 'cannot create the file that prevents etcd from starting on its old data', { file: TAKEOVER_BARRIER, error: problem });
	}
	releaseWhenDeleted(directory.path, lock, logger);
}

/** After the operator deletes etcd's data, closes the database file to free its space and blocks etcd from starting here again. */
function releaseWhenDeleted(directory: string, lock: DatabaseLock, logger: Logger): void {
	const timer = setInterval(() => {
		if (lock.isInPlace() || findMovedDirectory() !== null) {
			return;
		}
		lock.release();
		if (!existsSync(join(directory, ETCD_FOLDER)) && createEtcdBarrier(heldPath(directory)) === null) {
			clearInterval(timer);
			logger.log('info', "etcd's data has been deleted", { 'data-dir': directory });
		}
	}, DELETION_CHECK_MILLISECONDS).unref();
}

/** On return, the directory has an identity and all its data is durable. */
export async function takeOver(config: TakeoverConfig, directory: DataDirectory, logger: Logger): Promise<void> {
	const startedAt = performance.now();
	const folder = listMemberFolder(directory.path, config.walDir);
	const stamp = fingerprintOf(folder);
	const source = await runInTimeSlices(openEtcd(folder));
	try {
		logger.log('info', "taking over etcd's data", { 'data-dir': directory.path });
		const minLeaseTtlSeconds = minTtlSeconds(electionTicks(config), config.heartbeatInterval);
		const plan = planTakeover(source, { minLeaseTtlSeconds, learnersMax: config.maxLearners });
		const status = await runInTimeSlices(inspectSnapshot(source.reader, reporter(logger, 'checked')));
		const record = { isDone: false, stamp, ...lastOf(source) };
		writeEtcdWalPath(heldPath(directory.path), folder.walDir);
		writeTakeoverRecord(directory.path, record);
		removePartialData(heldPath(directory.path));
		const report = reporter(logger, 'converted');
		const written = await withRollback(heldPath(directory.path), async () => {
			const takeover = { source, plan, auth: status.auth, compressesValues: config.valueCompression === 'zstd' };
			const made = await runInTimeSlices(writeTakeover(directory.path, takeover, (done) => report(done, status.records)));
			if (fingerprintOf(listMemberFolder(directory.path, config.walDir)) !== stamp) {
				throw new FatalError('data_dir_busy', `${folder.path}: the data changed while it was being read: stop etcd on all members first`);
			}
			return made;
		});
		markCleanStop(directory.path);
		const v2 = { flag: config.v2Flag, hasV2: source.hasV2, hasKeys: plan.hasV2Keys, isAuthEnabled: status.auth?.enabled === true };
		writeV2Default(directory.path, didServeV2(v2));
		writeV2Forwarding(directory.path, true);
		warnOfV2Keys(v2, logger);
		const { memberId, clusterId } = source.wal;
		const { name, initialClusterToken } = config;
		directory.writeIdentity({ memberId, clusterId, name, initialClusterToken, slot: slotOf(memberId) });
		writeTakeoverRecord(directory.path, { ...record, isDone: true });
		logger.log('info', "took over etcd's data; its files are unchanged", {
			'local-member-id': memberId,
			'cluster-id': clusterId,
			...written,
			records: status.records,
			leases: status.leases,
			users: status.auth?.users.length ?? 0,
			index: source.point.index,
			'entries-behind': plan.log.entries.length,
			seconds: Math.round((performance.now() - startedAt) / 100) / 10,
		});
	} finally {
		source.close();
	}
}

interface V2Evidence {
	readonly flag: boolean | null;
	/** True if that etcd version has the v2 API at all. */
	readonly hasV2: boolean;
	readonly hasKeys: boolean;
	readonly isAuthEnabled: boolean;
}

/**
 * Guesses whether etcd served the v2 API. etcd 3.4 and 3.5 serve it only with --enable-v2, but do not record that flag on disk. If this member was
 * not given the flag, the guess is yes if v2 keys exist and auth is disabled. With auth enabled, a wrong yes would expose an unauthenticated API.
 */
function didServeV2({ flag, hasV2, hasKeys, isAuthEnabled }: V2Evidence): boolean {
	return hasV2 && (flag ?? (hasKeys && !isAuthEnabled));
}

function warnOfV2Keys(v2: V2Evidence, logger: Logger): void {
	if (v2.hasKeys && !v2.hasV2) {
		logger.log('warn', "etcd's files contain v2 keys from before its upgrade to 3.6; etcd no longer served them, and they are not taken over");
	} else if (v2.hasKeys && v2.flag === null) {
		const effect = didServeV2(v2)
			? 'the v2 API is served; --enable-v2=false turns it off'
			: 'auth is enabled, so they are served only with --enable-v2';
		logger.log('warn', `v2 keys were taken over, and --enable-v2 is not set: ${effect}`);
	}
}

/** Throws if etcd has run on its data since the takeover. Opens etcd's files only if their names, sizes or mtimes have changed. */
export async function refuseIfDiverged(directory: string, walDir = ''): Promise<void> {
	const record = readTakeoverRecord(directory);
	// --wal-dir may have changed since the takeover, so the WAL that was taken over has precedence.
	const takenOver = listMemberFolder(directory, readEtcdWalPath(directory) ?? '');
	const folder = takenOver.walFiles.length > 0 ? takenOver : listMemberFolder(directory, walDir);
	if (record === null || folder.walFiles.length === 0) {
		return;
	}
	const stamp = fingerprintOf(folder);
	if (stamp === record.stamp && record.isDone) {
		return;
	}
	const source = await runInTimeSlices(openEtcd(folder));
	const now = lastOf(source);
	source.close();
	if (now.lastIndex !== record.lastIndex || now.lastTerm !== record.lastTerm) {
		const fact = `etcd has run on this data since the takeover: its log ended at entry ${record.lastIndex}, and now ends at entry ${now.lastIndex}`;
		const choice =
			"to continue with quorate's data, move member/ away; to continue with etcd's, move everything else away; do the same on all machines";
		throw new FatalError('data_dir_foreign', `${folder.path}: ${fact}: ${choice}`);
	}
	// etcd's log is unchanged. Either the directory was copied, or the takeover was killed just before it was recorded as done.
	writeTakeoverRecord(directory, { ...record, isDone: true, stamp });
}

function lastOf({ wal }: EtcdSource): Pick<TakeoverRecord, 'lastIndex' | 'lastTerm'> {
	return { lastIndex: wal.last.index, lastTerm: wal.last.term };
}

/** On failure, removes the new files, so that the next startup finds the directory as etcd left it. */
async function withRollback<T>(directory: string, work: () => Promise<T>): Promise<T> {
	try {
		return await work();
	} catch (error) {
		removePartialData(directory);
		rmSync(join(directory, TAKEOVER_FILE), { force: true });
		writeEtcdWalPath(directory, null);
		throw error;
	}
}

function reporter(logger: Logger, what: string): Progress {
	return throttleProgress((done, of) => logger.log('info', `${what} records of etcd's database`, of === 0 ? { done } : { done, of }));
}
