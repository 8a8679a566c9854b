/**
 * The simulated disk under a member's store, which outlives the member's processes. After a crash, the store opens at its last durable checkpoint, or
 * possibly at the next one if that was renamed into place but not yet fsynced. Snapshot files do not survive a crash.
 */

import { STORE_TREE_NAMES } from '../../src/base/store-trees.ts';
import type { AppliedPoint } from '../../src/protocol/interfaces/store-environment.ts';
import { MemoryEngine } from '../support/storage/memory-engine.ts';
import type { Dice } from './dice.ts';

export interface StoreImage {
	readonly generation: number;
	readonly image: MemoryEngine;
	readonly point: AppliedPoint;
	/** True once the thread has reached the round that writes this image. */
	isReached(): boolean;
}

/** A snapshot file. */
export interface SnapshotImage {
	readonly point: AppliedPoint;
	readonly image: MemoryEngine;
}

export class StoreDisk {
	/** Null if no store was ever created. */
	durable: StoreImage | null = null;
	/** A checkpoint that was renamed into place, but whose directory is not yet fsynced. It may or may not survive a crash. */
	unsynced: StoreImage | null = null;
	/** Called once, between the next checkpoint's rename and its fsync, so that a crash can be timed to hit that window. */
	crashHook: (() => void) | null = null;
	/** The same hook for the next snapshot install. */
	installCrashHook: (() => void) | null = null;
	/** The spooled and received snapshots of the running process. */
	readonly files = new Map<string, SnapshotImage>();
	#fileCount = 0;

	crash(dice: Dice): void {
		if (this.unsynced?.isReached() === true && dice.oneIn(2)) {
			this.durable = this.unsynced;
		}
		this.unsynced = null;
		this.crashHook = null;
		this.installCrashHook = null;
		this.files.clear();
	}

	newFile(kind: 'spool' | 'incoming', file: SnapshotImage): string {
		this.#fileCount++;
		const path = `${kind}/${this.#fileCount}`;
		this.files.set(path, file);
		return path;
	}
}

export function emptyStore(): MemoryEngine {
	return new MemoryEngine(STORE_TREE_NAMES);
}
