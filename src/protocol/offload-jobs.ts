/** Defines the jobs that run on background threads, and their results. All fields are plain data, except the shared `progress` buffer. */
import type { Index, Term } from '../base/brand.ts';
import type { FatalReason } from '../base/exit-codes.ts';

/** Exports the store as an etcd database. The result's `text` is the hex SHA-256. Exports run one at a time: each holds a read transaction. */
export interface ExportSnapshotJob {
	readonly kind: 'export_snapshot';
	/** The path of a store directory that is open in this process. */
	readonly store: string;
	/** The file to create. It does not exist until the first bytes are written. The caller is responsible for deleting it. */
	readonly file: string;
	/** The export's progress and its cancellation flag (storage/fs/export-progress.ts). */
	readonly progress: SharedArrayBuffer;
}

/** Writes a snapshot for another member. The caller must keep the LMDB commit pinned until the job ends or is canceled. */
export interface WriteSnapshotJob {
	readonly kind: 'write_snapshot';
	/** The store's LMDB file, and the meta page of the commit to read. */
	readonly dataFile: string;
	readonly metaPage: Uint8Array;
	readonly header: { readonly point: { readonly index: Index; readonly term: Term }; readonly trees: readonly string[] };
	/** The file to create. */
	readonly file: string;
	/** --unsafe-no-fsync. */
	readonly isFsyncDisabled: boolean;
	/** As in ExportSnapshotJob. */
	readonly progress: SharedArrayBuffer;
}

/** Hashes a password with bcrypt. The result's `text` is the hash. */
export interface HashPasswordJob {
	readonly kind: 'hash_password';
	readonly password: string;
	/** The bcrypt cost. Each increment doubles the time. */
	readonly cost: number;
}

/** Checks a password against a hash. The result's `text` is PASSWORD_MATCH or PASSWORD_MISMATCH. */
export interface ComparePasswordJob {
	readonly kind: 'compare_password';
	readonly password: string;
	readonly hash: string;
}

export const PASSWORD_MATCH = 'same';
export const PASSWORD_MISMATCH = 'other';

export type PasswordJob = HashPasswordJob | ComparePasswordJob;
export type OffloadJob = ExportSnapshotJob | WriteSnapshotJob | PasswordJob;

/** `text` is the job's result, or empty. `reason` is for the log, and never contains a password. With `fatal`, the member must exit. */
export type OffloadResult =
	{ readonly ok: true; readonly text: string } | { readonly ok: false; readonly reason: string; readonly fatal?: FatalReason };
