/**
 * Point-in-time recovery (PITR). Loads the newest base snapshot before the recovery point, replays the archived log up to that point, clears the
 * alarms, and replaces the members with those of the new cluster. Raft indexes continue from the last replayed entry, because the store refers to
 * them. Given the same backup target, recovery point and members, every machine produces the same state.
 */
import { createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { type Index, NO_MEMBER, type Term } from '../../../base/brand.ts';
import { copyBytes, EMPTY_BYTES } from '../../../base/bytes.ts';
import type { Tree, WriteView } from '../../../base/engine.ts';
import { FatalError } from '../../../base/exit-codes.ts';
import { STORE_TREE_NAMES, TREE } from '../../../base/store-trees.ts';
import type { Executor } from '../../../protocol/interfaces/executor.ts';
import type { Logger } from '../../../protocol/interfaces/logger.ts';
import type { BootstrapBody } from '../../../state/members/commands.ts';
import { bootstrap } from '../../../state/members/table.ts';
import { isWritable, readMigration, writeCredentials, writeMigration } from '../../../state/migration/record.ts';
import { beginCompaction } from '../../../state/mvcc/compaction.ts';
import { type StoreState, writeStoreState } from '../../../state/mvcc/store-state.ts';
import { beginLog } from '../../../storage/etcd/new-log.ts';
import { isV2Access } from '../../../storage/etcd/v2-buckets.ts';
import { openDaemonStore } from '../../../storage/store/daemon-store.ts';
import type { StoreDirectory } from '../../../storage/store/directory.ts';
import { loadSnapshot } from '../../../storage/store/snapshot-install.ts';
import { type BaseName, type ChunkName, FOLDER, type Milliseconds, nameOf } from '../archive-names.ts';
import type { Restore } from '../restores/lineage.ts';
import type { BackupTarget } from '../target.ts';
import { isEncryptedName } from '../targets/encryption.ts';
import { noneIfMissing, TargetError } from '../targets/error.ts';
import { hashOf } from '../work/verify.ts';
import { readCoverage } from './archiver-record.ts';
import { baseAt, type Chain, type Coverage, chainsOf, chainsWithRevision, type RecoveryPoint, restorePathTo } from './catalog.ts';
import { type Chunk, decodeChunk } from './chunk.ts';
import { Replay } from './replay.ts';

export interface PitrOptions {
	readonly recoveryPoint: RecoveryPoint;
	readonly dataDirectory: string;
	readonly founding: BootstrapBody;
	/** Drops users and roles, which leaves the data open to any client. */
	readonly withoutAuth: boolean;
	/** Increases the revision by this amount and compacts all earlier history. 0 disables the bump. */
	readonly bumpRevision: number;
	/** The earlier restores recorded at the target. They identify the right chain of archive files if a revision number was used more than once. */
	readonly restores?: readonly Restore[];
	/** The base snapshot to start from. By default, it is chosen automatically. */
	readonly base?: BaseName;
}

export interface RestorePorts {
	readonly target: BackupTarget;
	/** Receives warnings during the replay. */
	readonly logger: Logger;
	/** Called periodically with the number of entries replayed and the total. */
	readonly progress: (done: number, of: number) => void;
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
	readonly users: boolean;
	/** The time at which the original cluster was in the restored state. */
	readonly stateAt: Milliseconds;
	/** The chain that was restored. */
	readonly source: string;
	readonly warnings: readonly string[];
}

/** Thrown if a gap in the archive ends the replay before the requested revision, but a later base snapshot has exactly that revision. */
export class RevisionInOtherBase extends Error {
	readonly base: BaseName;

	constructor(base: BaseName) {
		super(`revision ${base.revision} is in ${nameOf(base)}`);
		this.base = base;
	}
}

const BEFORE_CUTOVER =
	'the recovery point is before the cutover of the migration from etcd: choose a later point with --at, or import a snapshot of etcd';
const INLINE_EXECUTOR: Executor = { run: (work) => work() };

/** Restores into a data directory that has no log or store. */
export async function restoreToPoint(options: PitrOptions, ports: RestorePorts): Promise<Restored> {
	const { target, logger } = ports;
	const { recoveryPoint, restores = [] } = options;
	const covered = await readCoverage(target);
	const all = await readChains(target, covered, restores);
	const chains = recoveryPoint.kind === 'revision' ? chainsWithRevision(recoveryPoint.revision, all, covered, restores) : all;
	const { base, chunks, warnings } = restorePathTo(recoveryPoint, chains, covered, options.base);
	const relist = async (): Promise<readonly ChunkName[]> =>
		restorePathTo(recoveryPoint, await readChains(target, null, []), await readCoverage(target), base).chunks;
	const environment = openDaemonStore(options.dataDirectory, true, { executor: INLINE_EXECUTOR, now: () => performance.now(), logger });
	try {
		await loadBase(options.dataDirectory, base, environment, target);
		const replay = new Replay(environment, options.recoveryPoint, logger);
		const time = await replayChunks(chunks, replay, { ...ports, relist });
		const { revision, appliedIndex: index, appliedTerm } = replay.state;
		if (recoveryPoint.kind === 'revision' && revision < recoveryPoint.revision) {
			const other = baseAt(recoveryPoint.revision, chains);
			const ends = `--at-revision=${recoveryPoint.revision}: the log archive ends at revision ${revision}`;
			throw other === null ? new FatalError('snapshot_unusable', ends) : new RevisionInOtherBase(other);
		}
		if (!isWritable(environment.engine.read(readMigration))) {
			throw new FatalError('snapshot_unusable', BEFORE_CUTOVER);
		}
		const { hash } = environment.engine.read(hashOf);
		const point = { index: index as Index, term: appliedTerm as Term };
		environment.engine.write((view) => bootstrapCluster(view, { ...replay.state }, options));
		environment.checkpointNow(point);
		beginLog(options.dataDirectory, { after: point, hardState: { term: point.term, vote: NO_MEMBER, commit: point.index }, entries: [] });
		return {
			revision,
			hash,
			index,
			term: appliedTerm,
			time,
			users: !options.withoutAuth,
			stateAt: recoveryPoint.kind === 'time' ? recoveryPoint.time : Math.max(time ?? 0, base.time),
			source: base.chain,
			warnings,
		};
	} finally {
		environment.close();
	}
}

export async function readChains(target: BackupTarget, covered: Coverage | null, restores: readonly Restore[]): Promise<readonly Chain[]> {
	const names = (await target.list(FOLDER)).map(({ name }) => name);
	if (names.some(isEncryptedName)) {
		throw new TargetError('settings', `the log archive in ${target.location} is encrypted: set --backup-key-file`);
	}
	return chainsOf(names, covered, restores);
}

async function loadBase(dataDirectory: string, base: BaseName, environment: StoreDirectory, target: BackupTarget): Promise<void> {
	const name = nameOf(base);
	const file = path.join(dataDirectory, 'spool', 'base.spool');
	try {
		await pipeline(Readable.from(target.get(name)), createGunzip(), createWriteStream(file, { mode: 0o600 }));
		const point = await loadSnapshot(file, environment.engine, STORE_TREE_NAMES, INLINE_EXECUTOR);
		if (point?.index !== base.index) {
			throw new FatalError('snapshot_unusable', `${name} in ${target.location} is corrupt: expected a complete store at index ${base.index}`);
		}
		environment.checkpointNow(point);
	} finally {
		await rm(file, { force: true });
	}
}

interface ReplayPorts extends RestorePorts {
	/** Lists the chunks of the restore path again. */
	readonly relist: () => Promise<readonly ChunkName[]>;
}

/** Replays the chunks. Returns the time of the last replayed entry, or null if there was none. */
async function replayChunks(found: readonly ChunkName[], replay: Replay, { target, progress, relist }: ReplayPorts): Promise<Milliseconds | null> {
	const first = replay.state.appliedIndex;
	let time: Milliseconds | null = null;
	let remaining = found;
	for (let next = remaining[0]; next !== undefined; next = remaining[0]) {
		const chunk = await readChunk(next, target).catch(noneIfMissing);
		if (chunk === null) {
			remaining = await findReplacement(next, relist, replay.state.appliedIndex);
			continue;
		}
		const isMore = replay.take(chunk);
		const { appliedIndex } = replay.state;
		time = chunk.times.find(({ index }) => index >= appliedIndex)?.time ?? time;
		progress(appliedIndex - first, (remaining.at(-1)?.last ?? first) - first);
		remaining = isMore ? remaining.slice(1) : [];
	}
	return replay.state.appliedIndex === first ? null : time;
}

/** A chunk can vanish because a running cluster replaced its last chunk with a longer one. Throws if there is no such replacement. */
async function findReplacement(missing: ChunkName, relist: ReplayPorts['relist'], applied: number): Promise<readonly ChunkName[]> {
	const remaining = (await relist()).filter(({ last }) => last > applied);
	if (remaining[0] === undefined || nameOf(remaining[0]) === nameOf(missing)) {
		throw new TargetError('missing', `${nameOf(missing)} disappeared during the restore: the log archive now ends at entry ${applied}`);
	}
	return remaining;
}

async function readChunk(chunk: ChunkName, target: BackupTarget): Promise<Chunk> {
	const name = nameOf(chunk);
	return decodeChunk(`${name} in ${target.location}`, await buffer(target.get(name)));
}

/** Rewrites the store's membership, alarms and (optionally) auth data for the new cluster. The keyspace is kept. */
function bootstrapCluster(view: WriteView, state: StoreState, { founding, withoutAuth, bumpRevision }: PitrOptions): void {
	clear(view, TREE.members);
	clear(view, TREE.alarms);
	if (withoutAuth) {
		clear(view, TREE.auth);
		clear(view, TREE.v2, isV2Access);
	}
	// The new cluster lacks the key for etcd's credentials. It could never confirm that a lease has run out on etcd, and would renew it forever.
	const migration = readMigration(view);
	if (migration?.phase === 'switched') {
		writeMigration(view, { ...migration, phase: 'done' });
		writeCredentials(view, null);
	}
	bootstrap(view, founding, state.appliedIndex as Index);
	if (bumpRevision > 0) {
		state.revision += bumpRevision;
		beginCompaction(state, state.revision);
	}
	writeStoreState(view, state);
}

function clear(view: WriteView, tree: Tree, shouldRemove: (key: Uint8Array) => boolean = () => true): void {
	const keys: Uint8Array[] = [];
	view.scan(tree, EMPTY_BYTES, null, (key) => !shouldRemove(key) || keys.push(copyBytes(key)) > 0);
	for (const key of keys) {
		view.remove(tree, key);
	}
}
