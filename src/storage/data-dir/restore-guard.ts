/**
 * Detects procedures for etcd that move or delete only `member`. That is all of etcd's data, but here it is only the barrier (etcd-barrier.ts). Also
 * detects a --data-dir that is one level off. Without these checks, the member would start silently on its old data or on an empty store.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { FatalError } from '../../base/exit-codes.ts';
import { replaceFile, unlessMissing } from '../fs/durable-files.ts';
import { ETCD_FOLDER, hasEtcdBarrier } from './etcd-barrier.ts';
import { IDENTITY_FILE, type MemberIdentity } from './member-identity.ts';
import { TAKEOVER_FILE } from './takeover-record.ts';

interface FirstStart {
	readonly dataDir: string;
	readonly initialClusterState: string;
}

const ETCD_DATABASE = join('snap', 'db');
const RESTORE_ID_FILE = 'restore-id';
const STATE_LINE = /^Restored from: (.+)$/m;
const ID_LINE = /^Restore ID: (.+)$/m;
const NO_DATA = `unlike etcd, quorate keeps no data in ${ETCD_FOLDER}`;

/** Ties the barrier to the restored data beside it. The random ID distinguishes two restores of the same snapshot. Durable on return. */
export function noteRestoreInBarrier(directory: string, restoredState: string): void {
	if (hasEtcdBarrier(directory)) {
		const id = randomUUID();
		// The barrier is written last, so that a crash cannot leave it with an ID that the directory lacks.
		replaceFile(join(directory, RESTORE_ID_FILE), Buffer.from(`${id}\n`));
		replaceFile(join(directory, ETCD_FOLDER), Buffer.from(`${readBarrier(directory)}\nRestored from: ${restoredState}\nRestore ID: ${id}\n`));
	}
}

/** Throws if the barrier comes from a restore whose data is not in this directory. `flag` is the prefix of the message. */
export function refuseMovedBarrier(directory: string, flag: string, identity: MemberIdentity | null): void {
	const barrier = readBarrier(directory);
	const restoredState = STATE_LINE.exec(barrier)?.[1];
	if (restoredState === undefined) {
		return;
	}
	const notedId = ID_LINE.exec(barrier)?.[1] ?? null;
	const ownId = unlessMissing(() => readFileSync(join(directory, RESTORE_ID_FILE), 'utf8').trim());
	// A restored directory may have no ID, in its barrier and in its data.
	const isSameRestore = notedId === null && ownId === null ? restoredState === identity?.restoredState : notedId === ownId;
	if (identity === null || !isSameRestore) {
		const fact = `the file ${ETCD_FOLDER} comes from a restored directory (${restoredState}), but the restored data is not here`;
		const choice = 'move the whole restored directory here, or delete the file to start without that data';
		throw new FatalError('data_dir_foreign', `${flag}: ${fact}; ${NO_DATA}: ${choice}`);
	}
}

/**
 * Throws if a member would found a cluster on an empty directory whose contents show that the data is elsewhere. A joining member is not checked,
 * because it gets the data from its cluster. `otherFiles` are the directory's unrelated entries.
 */
export function refuseMisplacedData({ dataDir, initialClusterState }: FirstStart, otherFiles: readonly string[]): void {
	const problem = initialClusterState === 'new' ? describeMisplacedData(resolve(dataDir), otherFiles) : null;
	if (problem !== null) {
		throw new FatalError('data_dir_foreign', `--data-dir=${dataDir}: this member would start with an empty store, but ${problem}`);
	}
}

function describeMisplacedData(directory: string, otherFiles: readonly string[]): string | null {
	if (hasEtcdBarrier(directory)) {
		const choice = 'move the whole data directory here, or delete the file to start without that data';
		return `the file ${ETCD_FOLDER} comes from a directory that had data; ${NO_DATA}: ${choice}`;
	}
	const isDataDirectory = (path: string): boolean => [IDENTITY_FILE, join(ETCD_FOLDER, ETCD_DATABASE)].some((file) => existsSync(join(path, file)));
	// Debian's etcd keeps its data in /var/lib/etcd/default, which is easily confused with the parent.
	const nested = otherFiles.map((name) => join(directory, name)).find(isDataDirectory);
	if (nested !== undefined) {
		return `${nested} has data: use --data-dir=${nested}, or move that folder elsewhere to start without its data`;
	}
	return existsSync(join(directory, ETCD_DATABASE))
		? `it has the contents of etcd's folder ${ETCD_FOLDER}: --data-dir must be the directory that contains a folder of that name`
		: null;
}

/** Warns of data without a barrier. That cannot be an error, because the first format of the directory has no barrier. */
export function barrierWarnings(directory: string, flag: string, identity: MemberIdentity | null): readonly string[] {
	// After a takeover, the operator is expected to delete etcd's folder.
	if (identity !== null && !hasEtcdBarrier(directory) && !existsSync(join(directory, TAKEOVER_FILE))) {
		const fact = `the file ${ETCD_FOLDER} was missing, and this member starts with its existing data`;
		return [`${flag}: ${fact}; ${NO_DATA}: to discard the data, delete the whole directory`];
	}
	return [];
}

function readBarrier(directory: string): string {
	return hasEtcdBarrier(directory) ? readFileSync(join(directory, ETCD_FOLDER), 'utf8') : '';
}
