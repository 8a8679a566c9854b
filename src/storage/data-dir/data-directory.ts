/**
 * Creates or opens the data directory, locks it, checks its contents, and writes the member's identity on first boot. This happens before any actor
 * starts and before the log or the store is opened. Failures are reported as one-line FatalErrors. Apart from creating the directory and its lock
 * files, nothing is changed until all checks have passed.
 */

import { accessSync, chmodSync, constants, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve, sep } from 'node:path';
import { assert, must } from '../../base/assert.ts';
import { FatalError } from '../../base/exit-codes.ts';
import { JOINED_FILE } from '../../base/invitations.ts';
import { readOnlyHint } from '../../base/reason.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { DATA_MARKERS } from '../fs/clone-marker.ts';
import { asDiskFault, createDirectory, ensureDirectory, isTemporary, removeMatching, replaceFile, temporaryName } from '../fs/durable-files.ts';
import { isDiskFull } from '../fs/full-disk.ts';
import { heldPath, holdDirectory, requireInPlace } from '../fs/held-directories.ts';
import { LOCAL_WAL, WAL_RECORD, walDirectoryOf } from '../wal/files/location.ts';
import { createEtcdBarrier, ETCD_FOLDER, hasEtcdBarrier, hasEtcdData, holdsFiles, TAKEOVER_BARRIER } from './etcd-barrier.ts';
import { FOUNDERS_FILE } from './founders-file.ts';
import { JOINED_CERTIFICATES } from './joined-file.ts';
import { type DirectoryLock, hasLockFile, isLockEntry, lockDirectory } from './lock.ts';
import { decodeIdentity, encodeIdentity, IDENTITY_FILE, type MemberIdentity } from './member-identity.ts';
import { barrierWarnings, refuseMovedBarrier } from './restore-guard.ts';
import { describeHolder } from './socket-lock.ts';
import { ETCD_WAL_RECORD, readTakeoverRecord, TAKEOVER_FILE } from './takeover-record.ts';
import { V2_DISABLED_FILE, V2_FORWARD_FILE } from './v2-default.ts';
import type { WalPlacement } from './wal-move.ts';

const TEST_WRITE_BYTES = 64 * 2 ** 10;

export interface DataDirectoryOptions {
	readonly path: string;
	/** The member name, which the lock reports to other processes. */
	readonly name: string;
	/** Allows opening an etcd data directory. The caller must then take it over (convert etcd's data) before doing anything else. */
	readonly takesOver: boolean;
	/** The value of --wal-dir. */
	readonly walDir?: string;
}

const PRIVATE_MODE = 0o700;
/** Holds the certificates that the member generated itself (tls/own-certificates.ts). */
const OWN_CERTIFICATES = 'fixtures';
/** Present in the root of a mounted file system. */
const LOST_AND_FOUND = 'lost+found';
const OWN_FILES: ReadonlySet<string> = new Set([
	FOUNDERS_FILE,
	JOINED_FILE,
	JOINED_CERTIFICATES,
	OWN_CERTIFICATES,
	LOST_AND_FOUND,
	TAKEOVER_BARRIER,
	TAKEOVER_FILE,
	ETCD_WAL_RECORD,
	V2_DISABLED_FILE,
	V2_FORWARD_FILE,
]);
/** For each data folder, the file that indicates data (null means any file). `log` needs a specific file, because it may also hold user files. */
const DATA_FOLDERS: ReadonlyMap<string, string | null> = new Map([
	[ETCD_FOLDER, null],
	[LOCAL_WAL, null],
	['store', null],
	['log', 'data.mdb'],
]);

/** The folders in which a running member creates files, besides that of the WAL. */
const HELD_FOLDERS = ['store', 'log', 'spool', 'incoming'];

export async function openDataDirectory(options: DataDirectoryOptions): Promise<DataDirectory> {
	const path = resolve(options.path);
	const flag = `--data-dir=${options.path}`;
	if (!existsSync(path)) {
		await checkWalDir(path, options, { identity: null, needsTakeover: false });
	}
	createUsableDirectory(path, flag);
	if (!hasLockFile(path)) {
		// Inspect before locking, so that a rejected directory is left without a lock file.
		await checkWalDir(path, options, inspect(path, flag, options));
	}
	const lock = await takeLock(path, flag, options);
	try {
		const inspected = inspect(path, flag, options);
		await checkWalDir(path, options, inspected);
		if (inspected.identity === null) {
			removeMatching(path, isLeftOver);
		}
		const warnings = [...makePrivate(path, flag), ...barrierWarnings(path, flag, inspected.identity)];
		return new DataDirectory({ path, walDir: options.walDir ?? '', ...inspected }, lock, warnings);
	} catch (error) {
		await lock.release();
		throw asUnusable(error, flag);
	}
}

/** The code for --wal-dir is loaded only if the option is set or has been used, because each module adds startup time. */
function usesWalDir(path: string, walDir: string): boolean {
	return walDir !== '' || existsSync(join(path, WAL_RECORD.name));
}

async function checkWalDir(
	path: string,
	{ name, walDir = '' }: DataDirectoryOptions,
	{ identity, needsTakeover }: Pick<DirectoryInspection, 'identity' | 'needsTakeover'>,
): Promise<void> {
	if (usesWalDir(path, walDir)) {
		await (await import('./wal-move.ts')).checkWal({ dataDirectory: path, walDir, identity, needsTakeover }, name);
	}
}

export interface DirectoryInspection {
	/** Null if the directory holds no quorate data. */
	readonly identity: MemberIdentity | null;
	readonly needsTakeover: boolean;
	readonly isFromEtcd: boolean;
	readonly otherFiles: readonly string[];
}

export class DataDirectory {
	/** An absolute path. */
	readonly path: string;
	/** True on first boot: the directory had no identity and no data. */
	readonly isNew: boolean;
	/** True if the directory holds etcd's data, and quorate's data is absent or incomplete. */
	readonly needsTakeover: boolean;
	/** True if the directory was taken over from etcd and etcd's data is still present. */
	readonly isFromEtcd: boolean;
	/** Unrelated entries found on first boot, such as certificates, shell dotfiles or a file server's snapshot folder. They are left alone. */
	readonly otherFiles: readonly string[];
	/** Warnings about safeguards that could not be set up, such as private permissions, and about a deleted barrier. The member runs anyway. */
	readonly warnings: string[];
	#identity: MemberIdentity | null;
	readonly #lock: DirectoryLock;
	readonly #walDir: string;
	#wal: WalPlacement | null = null;

	constructor(
		{ path, walDir, identity, needsTakeover, isFromEtcd, otherFiles }: DirectoryInspection & { readonly path: string; readonly walDir: string },
		lock: DirectoryLock,
		warnings: readonly string[],
	) {
		this.path = path;
		this.warnings = [...warnings];
		this.otherFiles = otherFiles;
		this.isNew = identity === null && !needsTakeover;
		this.needsTakeover = needsTakeover;
		this.isFromEtcd = isFromEtcd;
		this.#identity = identity;
		this.#lock = lock;
		this.#walDir = walDir;
		this.#ensureEtcdBarrier();
	}

	/** Null on first boot, until writeIdentity is called. */
	get identity(): MemberIdentity | null {
		return this.#identity;
	}

	/** Must be called on first boot before the log or store is created, because data without an identity cannot be opened. Durable on return. */
	writeIdentity(identity: MemberIdentity): void {
		assert(this.#identity === null, () => `${this.path} already has an identity`);
		this.#store(identity);
	}

	/** Changes the member name in the existing identity. Durable on return. */
	rename(name: string): void {
		this.#store({ ...must(this.#identity, 'the identity of the member to rename'), name });
	}

	#store(identity: MemberIdentity): void {
		try {
			replaceFile(join(this.path, IDENTITY_FILE), encodeIdentity(identity));
		} catch (error) {
			throw asUnusable(error, `--data-dir=${this.path}`);
		}
		this.#identity = identity;
		this.#ensureEtcdBarrier();
	}

	/** Moves the WAL to where --wal-dir asks, and locks it. Must be called once there is an identity, while the log is closed. */
	async placeWal(logger: Logger): Promise<void> {
		if (usesWalDir(this.path, this.#walDir)) {
			const { WalPlacement } = await import('./wal-move.ts');
			const identity = must(this.#identity, "the identity of the WAL's owner");
			requireInPlace(this.path);
			this.#wal = new WalPlacement({ dataDirectory: this.path, walDir: this.#walDir, identity, needsTakeover: false }, logger);
			await this.#wal.place();
		}
	}

	/** Keeps this process in the directory even if it is moved (fs/held-directories.ts). */
	hold(): void {
		holdDirectory(this.path);
	}

	/** Holds each folder too, because operators swap the contents of a directory that is a mount point. Must be called after hold and placeWal. */
	holdFolders(): void {
		requireInPlace(this.path);
		try {
			for (const folder of [...HELD_FOLDERS.map((name) => join(this.path, name)), walDirectoryOf(this.path)]) {
				// The owners of the folders fsync the parent.
				ensureDirectory(heldPath(folder));
				holdDirectory(folder);
			}
		} catch (error) {
			throw isDiskFull(error) ? asDiskFault(error, `creating a folder in ${this.path}`) : asUnusable(error, `--data-dir=${this.path}`);
		}
	}

	/** Releases the locks. Must be called after the log and the store are closed. */
	async close(): Promise<void> {
		await this.#wal?.close();
		if (this.isFromEtcd || this.needsTakeover) {
			// etcd's data may have been deleted since startup.
			this.#ensureEtcdBarrier();
		}
		return this.#lock.release();
	}

	#ensureEtcdBarrier(): void {
		const problem = this.#identity === null ? null : createEtcdBarrier(heldPath(this.path));
		if (problem !== null) {
			this.warnings.push(`--data-dir=${this.path}: cannot create the file ${ETCD_FOLDER}, which prevents etcd from starting here: ${problem}`);
		}
	}
}

/** Creates the directory, and throws FatalError unless a file can be written there. A full disk passes a check of the permissions. */
export function requireWritableDirectory(path: string): void {
	const flag = `--data-dir=${path}`;
	createUsableDirectory(resolve(path), flag);
	const file = temporaryName(join(path, IDENTITY_FILE));
	try {
		writeFileSync(file, new Uint8Array(TEST_WRITE_BYTES), { flag: 'wx' });
	} catch (error) {
		throw asUnusable(error, flag);
	} finally {
		rmSync(file, { force: true });
	}
}

function createUsableDirectory(path: string, flag: string): void {
	try {
		createDirectory(path);
		if (!statSync(path).isDirectory()) {
			throw new FatalError('data_dir_unusable', `${flag}: not a directory`);
		}
		accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
	} catch (error) {
		throw asUnusable(error, flag);
	}
}

async function takeLock(path: string, flag: string, options: DataDirectoryOptions): Promise<DirectoryLock> {
	const result = await lockDirectory(path, { pid: process.pid, name: options.name, host: hostname() });
	if (result.lock !== null) {
		return result.lock;
	}
	throw new FatalError('data_dir_busy', `${flag}: in use by ${describeHolder(result.holder)}; only one process at a time may open a data directory`);
}

/** Runs the checks of openDataDirectory without opening the directory, which must exist. */
export function inspectDirectory(options: DataDirectoryOptions): DirectoryInspection {
	const flag = `--data-dir=${options.path}`;
	try {
		return inspect(resolve(options.path), flag, options);
	} catch (error) {
		throw asUnusable(error, flag);
	}
}

/** Throws if the directory holds unusable data. Changes nothing. */
function inspect(path: string, flag: string, options: DataDirectoryOptions): DirectoryInspection {
	const names = readdirSync(path);
	if (names.includes(IDENTITY_FILE)) {
		const identity = decodeIdentity(readFileSync(join(path, IDENTITY_FILE)), `${flag}: ${IDENTITY_FILE}`);
		refuseMovedBarrier(path, flag, identity);
		const isFromEtcd = hasEtcdData(path);
		if (isFromEtcd && !names.includes(TAKEOVER_FILE)) {
			const fact = `etcd has run in this quorate data directory and has written its own data to ${ETCD_FOLDER}/`;
			const choice = `to keep quorate's data, move ${ETCD_FOLDER}/ away; to keep etcd's data, move everything else away; do the same on all machines`;
			throw new FatalError('data_dir_foreign', `${flag}: ${fact}: ${choice}`);
		}
		return { identity, needsTakeover: false, isFromEtcd, otherFiles: [] };
	}
	refuseMovedBarrier(path, flag, null);
	const isOwn = (name: string): boolean => OWN_FILES.has(name) || (name === ETCD_FOLDER && hasEtcdBarrier(path));
	const holdsWalDir = (name: string): boolean => `${resolve(options.walDir || path)}${sep}`.startsWith(`${join(path, name)}${sep}`);
	const foreign = names.filter((name) => !isLeftOver(name) && !isLockEntry(name) && !isOwn(name));
	const withData = foreign.filter((name) => DATA_FOLDERS.has(name) && holdsData(join(path, name), DATA_FOLDERS.get(name) ?? null));
	const needsTakeover = withData.includes(ETCD_FOLDER);
	// An interrupted takeover leaves partial quorate data, which is rebuilt.
	const isOpen = options.takesOver && needsTakeover && (withData.length === 1 || readTakeoverRecord(path)?.isDone === false);
	if (withData.length > 0 && !isOpen) {
		const hint = needsTakeover ? "; a member started there takes over etcd's data, provided that there is no other data" : '';
		throw new FatalError('data_dir_unusable', `${flag}: found data in ${withData.join(', ')}, but no ${IDENTITY_FILE}${hint}`);
	}
	return { identity: null, needsTakeover, isFromEtcd: false, otherFiles: foreign.filter((name) => !withData.includes(name) && !holdsWalDir(name)) };
}

/** True for a temporary file left by an interrupted first boot, and for the markers of data that has been deleted. */
function isLeftOver(name: string): boolean {
	if (DATA_MARKERS.includes(name)) {
		return true;
	}
	return (
		isTemporary(name) &&
		[IDENTITY_FILE, FOUNDERS_FILE, JOINED_FILE, TAKEOVER_FILE, ETCD_WAL_RECORD, V2_DISABLED_FILE, V2_FORWARD_FILE].some((file) =>
			name.startsWith(`${file}.`),
		)
	);
}

/** True if the folder contains the file `wanted`, or any file if that is null. Empty folders, as left by packages or templates, do not count. */
function holdsData(path: string, wanted: string | null): boolean {
	if (!statSync(path).isDirectory()) {
		return true;
	}
	return wanted === null ? holdsFiles(path) : readdirSync(path).includes(wanted);
}

/**
 * Removes group and other permissions from the directory. As in etcd, a failure is only a warning: chmod requires ownership, and the top directory of
 * a Kubernetes volume is owned by root. The files that the member creates are private in any case.
 */
function makePrivate(path: string, flag: string): readonly string[] {
	const { mode } = statSync(path);
	if (process.platform === 'win32' || (mode & 0o077) === 0) {
		return [];
	}
	try {
		chmodSync(path, PRIVATE_MODE);
		return [];
	} catch (error) {
		return [`${flag}: cannot change its mode from ${(mode & 0o7777).toString(8)} to 700; the data inside is still private: ${String(error)}`];
	}
}

/** Wraps a system error in a FatalError that names the flag. Other errors are returned unchanged. */
function asUnusable(error: unknown, flag: string): unknown {
	if (error instanceof FatalError || !(error instanceof Error) || !('syscall' in error)) {
		return error;
	}
	const rule = 'must be a directory that this process can read and write';
	return new FatalError('data_dir_unusable', `${flag}: ${rule}: ${error.message}${readOnlyHint(error)}`, { cause: error });
}
