/**
 * Detects a full disk and computes the headroom (free space minus a safety margin), so that requests can be rejected before writes fail. LMDB reports
 * a short write as EIO, so only the free space can distinguish a full disk from a failed one (lmdb/engine.ts).
 */
import { rmSync, statfsSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { orNull } from '../../base/reason.ts';
import { heldPath } from './held-directories.ts';

const { EIO, ENOSPC, EDQUOT } = constants.errno;
const MDB_MAP_FULL = -30792;
/** Less free space than this counts as a full disk, because a write that fails for lack of space can still leave a little free. */
const FREE_BYTES_MIN = 2 ** 20;

/** The safety margin, capped at a quarter of the disk. It covers WAL preallocation and the writes between two free-space checks. */
const MARGIN_BYTES = 256 * 2 ** 20;
const MARGIN_FRACTION = 1 / 4;

/** statfs types of btrfs, ZFS, bcachefs and NILFS, where an overwrite allocates new blocks and a snapshot retains the old ones. */
const COPY_ON_WRITE: ReadonlySet<number> = new Set([0x9123683e, 0x2fc12fc1, 0xca451a4e, 0x3434]);
/** The store's free pages count as headroom only while free disk space is at least this fraction of the margin. The WAL cannot use those pages. */
const FLOOR_FRACTION = 1 / 4;

/** The result of statfs. */
export interface FileSystemSpace {
	readonly bavail: number;
	readonly blocks: number;
	/** The optimal transfer size, which exceeds the block size on some file systems. */
	readonly bsize: number;
	/** The block size. Older versions of Node do not report it. */
	readonly frsize?: number;
	readonly type?: number;
}

export interface StoreFileSizes {
	readonly fileBytes: number;
	readonly usedBytes: number;
}

/** An exhausted quota counts as a full disk. libuv has no name for EDQUOT, so the error number is checked too. */
export function isDiskFull(error: unknown): boolean {
	const { code, errno }: Partial<NodeJS.ErrnoException> = error instanceof Error ? error : {};
	return code === 'ENOSPC' || code === 'EDQUOT' || errno === -EDQUOT;
}

export function freeBytesOf(space: FileSystemSpace): number {
	return space.bavail * blockBytes(space);
}

/** Free space minus the margin. The result can be negative. */
export function headroomBytesOf(space: FileSystemSpace): number {
	return Math.floor(freeBytesOf(space) - marginBytesOf(space));
}

/** Like headroomBytesOf, but may also count the store's free pages, which the store reuses before it grows. */
export function storeHeadroomBytesOf(space: FileSystemSpace, { fileBytes, usedBytes }: StoreFileSizes): number {
	const countsFreePages = !isCopyOnWrite(space) && freeBytesOf(space) >= FLOOR_FRACTION * marginBytesOf(space);
	return headroomBytesOf(space) + (countsFreePages ? fileBytes - usedBytes : 0);
}

export function isCopyOnWrite(space: FileSystemSpace): boolean {
	return COPY_ON_WRITE.has((space.type ?? 0) >>> 0);
}

function marginBytesOf(space: FileSystemSpace): number {
	return Math.min(MARGIN_BYTES, MARGIN_FRACTION * space.blocks * blockBytes(space));
}

function blockBytes({ frsize, bsize }: FileSystemSpace): number {
	return frsize || bsize;
}

/** `code` is an LMDB error code. `freeBytes` returns the free disk space, and is called only for EIO. */
export function isDiskFullCode(code: number, freeBytes: () => number | null): boolean {
	if (code === EIO) {
		return (freeBytes() ?? FREE_BYTES_MIN) < FREE_BYTES_MIN;
	}
	return code === ENOSPC || code === EDQUOT || code === MDB_MAP_FULL;
}

/** Detects an exhausted quota with a test write, because the file system still reports free space in that case. */
export function isOutOfQuota(directory: string): boolean {
	const file = join(directory, `quota.${process.pid}.tmp`);
	try {
		writeFileSync(file, Buffer.alloc(FREE_BYTES_MIN));
		return false;
	} catch (error) {
		return isDiskFull(error);
	} finally {
		rmSync(file, { force: true });
	}
}

/** Returns null if statfs fails. */
export function freeBytesAt(path: string): number | null {
	return orNull(() => freeBytesOf(statfsSync(path)));
}

/** Returns the directory's free space minus the margin, which can be negative, or null if statfs fails. */
export function headroomBytesAt(path: string): number | null {
	return orNull(() => headroomBytesOf(statfsSync(heldPath(path))));
}

/** Returns null if statfs fails. */
export function storeHeadroomBytesAt(path: string, sizes: StoreFileSizes): number | null {
	return orNull(() => storeHeadroomBytesOf(statfsSync(path), sizes));
}

/** Returns the lower of the store's headroom and that of the WAL's disk. `walDirectory` is null if the WAL is in the data directory. */
export function withWalHeadroom(storeHeadroomBytes: number | null, walDirectory: string | null): number | null {
	const walHeadroomBytes = walDirectory === null ? null : headroomBytesAt(walDirectory);
	return walHeadroomBytes === null ? storeHeadroomBytes : Math.min(walHeadroomBytes, storeHeadroomBytes ?? walHeadroomBytes);
}
