/**
 * Point-in-time recovery (PITR). Replays the archived log up to the recovery point, clears the alarms, and replaces the members with those of the new
 * cluster. Raft indexes continue from the last replayed entry, because the store refers to them. Given the same backup target, recovery point and
 * members, every machine produces the same state.
 */
import { rm } from 'node:fs/promises';
import { type Index, NO_MEMBER, type Term } from '../../../base/brand.ts';
import { copyBytes, EMPTY_BYTES } from '../../../base/bytes.ts';
import type { Tree, WriteView } from '../../../base/engine.ts';
import { FatalError } from '../../../base/exit-codes.ts';
import { TREE } from '../../../base/store-trees.ts';
import { endHistory } from '../../../state/history/ending.ts';
import type { BootstrapBody } from '../../../state/members/commands.ts';
import { bootstrap, currentCluster } from '../../../state/members/table.ts';
import { isWritable, readMigration, writeCredentials, writeMigration } from '../../../state/migration/record.ts';
import { LEASES, type LeaseRecord } from '../../../state/mvcc/lease-tree.ts';
import { type StoreState, writeStoreState } from '../../../state/mvcc/store-state.ts';
import { hasBeenUsed as hasV2BeenUsed } from '../../../state/v2/nodes.ts';
import { type V2Defaults, writeV2Default, writeV2Forwarding } from '../../../storage/data-dir/v2-default.ts';
import { BboltFileReader } from '../../../storage/etcd/bbolt/file-reader.ts';
import { readV2Defaults } from '../../../storage/etcd/import.ts';
import { beginLog } from '../../../storage/etcd/new-log.ts';
import { EtcdSnapshotFile } from '../../../storage/etcd/snapshot-file.ts';
import { isV2Access } from '../../../storage/etcd/v2-buckets.ts';
import { memberPath } from '../../../storage/fs/member-files.ts';
import type { Milliseconds } from '../archive-names.ts';
import { branchOf, type TargetContent } from '../branches/content.ts';
import type { BackupTarget } from '../target.ts';
import { unencryptedName } from '../targets/encryption.ts';
import { fetchBackup } from '../work/fetch.ts';
import { hashOf } from '../work/verify.ts';
import { type FoundState, type ReplayPorts, replayState } from './replay-state.ts';
import { recordOf } from './selection.ts';

export interface PitrOptions {
	readonly dataDirectory: string;
	/** Returns the new cluster, given the cluster that the restored state has. */
	readonly founding: (restored: BootstrapBody | null) => BootstrapBody;
	/** Drops users and roles, which leaves the data open to any client. */
	readonly withoutAuth: boolean;
	/** Increases the revision by this amount and compacts all earlier history. 0 keeps both. Null requests the jump. */
	readonly bumpRevision: number | null;
	/** If above 0, replaces the TTL of every lease. */
	readonly leaseSeconds: number;
}

export interface Restored {
	/** The revision at the recovery point, before any bump. */
	readonly revision: number;
	/** HashKV at that revision, as `endpoint hashkv` prints it. */
	readonly hash: number;
	readonly index: number;
	readonly term: number;
	/** When the last replayed entry was written, or null if none was replayed. */
	readonly time: Milliseconds | null;
	/** The chain that was restored. */
	readonly chain: string;
	readonly warnings: readonly string[];
}

const BEFORE_CUTOVER =
	'the recovery point is before the cutover of the migration from etcd: choose a later point with --at, or import a snapshot of etcd';

/** Restores into a data directory that has no log or store. */
export function restoreToPoint(found: FoundState, options: PitrOptions, ports: ReplayPorts): Promise<Restored> {
	const { dataDirectory } = options;
	return replayState(found, dataDirectory, ports, async ({ store, state, path, time }) => {
		const { engine } = store;
		if (!isWritable(engine.read(readMigration))) {
			throw new FatalError('snapshot_unusable', BEFORE_CUTOVER);
		}
		const { chain } = path.base;
		const v2 = await findV2Defaults(found.content, chain, { target: ports.target, file: memberPath(dataDirectory, 'spool', 'backup.spool') });
		const { hash } = engine.read(hashOf);
		const point = { index: state.appliedIndex as Index, term: state.appliedTerm as Term };
		engine.write((view) => bootstrapCluster(view, { ...state }, options));
		store.checkpointNow(point);
		// If the target does not have the setting, only a cluster that has used the v2 API gets it back.
		writeV2Default(dataDirectory, v2?.isServed ?? engine.read(hasV2BeenUsed));
		writeV2Forwarding(dataDirectory, v2?.forwards ?? false);
		beginLog(dataDirectory, { after: point, hardState: { term: point.term, vote: NO_MEMBER, commit: point.index }, entries: [] });
		return { revision: state.revision, hash, ...point, time, chain, warnings: path.warnings };
	});
}

/** Rewrites the store's membership, alarms and (optionally) auth data for the new cluster. The keyspace is kept. */
function bootstrapCluster(view: WriteView, state: StoreState, { founding, withoutAuth, bumpRevision, leaseSeconds }: PitrOptions): void {
	const cluster = founding(currentCluster(view));
	endHistory(view, state, { index: state.appliedIndex, bumpRevision });
	clear(view, TREE.members);
	clear(view, TREE.alarms);
	if (withoutAuth) {
		clear(view, TREE.auth);
		clear(view, TREE.v2, isV2Access);
	}
	if (leaseSeconds > 0) {
		extendLeases(view, leaseSeconds);
	}
	// The new cluster lacks the key for etcd's credentials. It could never confirm that a lease has run out on etcd, and would renew it forever.
	const migration = readMigration(view);
	if (migration?.phase === 'switched') {
		writeMigration(view, { ...migration, phase: 'done' });
		writeCredentials(view, null);
	}
	bootstrap(view, cluster, state.appliedIndex as Index);
	writeStoreState(view, state);
}

function extendLeases(view: WriteView, ttl: number): void {
	const leases: LeaseRecord[] = [];
	LEASES.scan(view, null, (lease) => leases.push(lease) > 0);
	for (const { id } of leases) {
		LEASES.put(view, { id, ttl, remaining: 0 });
	}
}

function clear(view: WriteView, tree: Tree, shouldRemove: (key: Uint8Array) => boolean = () => true): void {
	const keys: Uint8Array[] = [];
	view.scan(tree, EMPTY_BYTES, null, (key) => !shouldRemove(key) || keys.push(copyBytes(key)) > 0);
	for (const key of keys) {
		view.remove(tree, key);
	}
}

/**
 * Finds the v2 settings that belong to an archived state. They are not part of the store, and a restore without them could open a disabled API. The
 * heartbeats of 0.10.0 lack the settings, so they are then read from a backup, which is downloaded to `file`. Returns null if there is none.
 */
async function findV2Defaults(
	content: TargetContent,
	chain: string,
	{ target, file }: { readonly target: BackupTarget; readonly file: string },
): Promise<V2Defaults | null> {
	const branch = branchOf(content, chain);
	const record = recordOf(content, branch);
	const readable = content.backups.filter(({ isEncrypted }) => isEncrypted === content.hasKey);
	const backup = readable.findLast((each) => each.branch === branch && (record === null || each.clusterId === record.cluster)) ?? readable.at(-1);
	if (record?.v2 !== undefined || backup === undefined) {
		return record?.v2 ?? null;
	}
	await fetchBackup(target.get(unencryptedName(backup.name)), file, { isKept: false });
	const snapshot = new EtcdSnapshotFile(file);
	try {
		return readV2Defaults(new BboltFileReader(snapshot), null);
	} finally {
		snapshot.close();
		await rm(file, { force: true });
	}
}
