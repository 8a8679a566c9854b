/**
 * Archives the Raft log at the backup target for point-in-time recovery (PITR), on a dedicated thread. Every member polls its own WAL and timestamps
 * new entries. Only one member, the archiver (archiver-record.ts), uploads them. The archive consists of chains, each a base snapshot and the entries
 * that follow it without a gap. If an entry leaves the WAL before it is uploaded, the archiver logs an error and starts a new chain. A step of the
 * wall clock also starts a new chain, so the timestamps within a chain come from one clock and do not run backwards. So does a new branch
 * (branches/files.ts), so each chain belongs to one cluster.
 */

import { rm } from 'node:fs/promises';
import type { Index } from '../../../base/brand.ts';
import type { Logger } from '../../../protocol/interfaces/logger.ts';
import type { ArchiveStatus } from '../../../protocol/thread-messages.ts';
import { continues, readEpoch, readMarks, readPosition } from '../../../state/history/marks.ts';
import { readMembers } from '../../../state/members/storage.ts';
import { readV2Default, readV2Forwarding } from '../../../storage/data-dir/v2-default.ts';
import { readForcedIndex } from '../../../storage/fs/clone-marker.ts';
import type { LogBatch } from '../../../storage/wal/log-store.ts';
import { chainName, heartbeatName, type Milliseconds, parseName, startOfChain } from '../archive-names.ts';
import { type Branch, listBranches, NO_BRANCH, writeLabel } from '../branches/files.ts';
import { claimBranch, pausedError, readBranchId, readWriter, type Writer } from '../branches/standing.ts';
import { CLOCK_TOLERANCE_MILLISECONDS, type Clocks } from '../clock.ts';
import { unencryptedName } from '../targets/encryption.ts';
import { TargetError } from '../targets/error.ts';
import type { OpenedTarget } from '../targets/open.ts';
import { ArchiverMonitor } from './archiver-monitor.ts';
import { type ArchiverRecord, proofIn, readArchiverRecord, writeArchiverRecord } from './archiver-record.ts';
import { lastRestorableIndex } from './catalog.ts';
import { type AdvanceResult, type ChainPorts, ChainWriter, isReplayTooLong } from './chain-writer.ts';
import { CommittedEntries } from './committed-entries.ts';
import { LiveStore, type StoreCopy } from './live-store.ts';
import { LiveWal, type WalCursor } from './live-wal.ts';
import { pruneArchive } from './prune.ts';
import { TimeMarks } from './time-marks.ts';

export interface LogArchiveOptions {
	readonly dataDirectory: string;
	/** IDs in hex. */
	readonly cluster: string;
	readonly member: string;
	/** The random ID that this process chose at startup. */
	readonly boot: number;
	readonly slot: number;
	/** Interval between base snapshots. Heavy write load shortens it. */
	readonly baseMilliseconds: number;
	/** Retention: how far back recovery points are kept. */
	readonly keepMilliseconds: number;
	/** --backup-interval. */
	readonly intervalMilliseconds: number;
}

export interface LogArchivePorts extends Clocks, OpenedTarget {
	readonly logger: Logger;
	/** Returns 32 random bits. */
	readonly random: () => number;
}

/** The name of a new chain, and the branch that its label names. */
type NewChain = Pick<ChainWriter, 'name' | 'branch'>;

/** A heartbeat, and the branch in whose file it was looked for. */
interface Observed {
	readonly branch: string;
	readonly record: ArchiverRecord | null;
}

/** An archiver that misses this many heartbeats is considered dead. */
const BEATS_MISSED_MAX = 3;
/** The number of heartbeat intervals that a new archiver waits for its own log to catch up with the archive. */
const BEATS_BEHIND_MAX = 5;
/** Every member looks for a later branch after this many heartbeat intervals. */
const BEATS_PER_LISTING = 6;
const PRUNE_MILLISECONDS = 3_600_000;
const PROOF_BYTES_MAX = 1;
const NEWEST = Number.POSITIVE_INFINITY as Index;
const NEVER = Number.NEGATIVE_INFINITY;
const BEHIND = "this member's log is behind the archive";
const DIFFERS = "this member's log differs from the archive";

export class LogArchive {
	readonly #options: LogArchiveOptions;
	readonly #ports: LogArchivePorts;
	readonly #wal: LiveWal;
	readonly #store: LiveStore;
	#marks = new TimeMarks();
	/** Both clocks at their last reading. */
	#clocks: { readonly now: Milliseconds; readonly monotonic: number };
	#pollCursor: WalCursor;
	/** The last index in the WAL, as of the latest poll. */
	#walEnd = 0;
	#indexAtStart: number | null = null;
	/** The slot (small integer ID) of the member that this member last voted for. On the leader, this is its own slot. */
	#vote = 0;
	#chain: ChainWriter | null = null;
	#beat = 0;
	/** True from when this member archives without a branch until it has removed that heartbeat. */
	#hasOldHeartbeat = false;
	readonly #monitor: ArchiverMonitor;
	/** The branch for which the target was last listed, and the heartbeat intervals since then. */
	#listed = { branch: '', beats: 0 };
	#behind = 0;
	/** On the monotonic clock. */
	#prunedAt = NEVER;
	#status: ArchiveStatus = { isArchiver: false, covered: 0, fault: '', gaps: 0, hasRival: false };

	constructor(options: LogArchiveOptions, ports: LogArchivePorts) {
		this.#options = options;
		this.#ports = ports;
		this.#clocks = { now: ports.now(), monotonic: ports.monotonic() };
		this.#monitor = new ArchiverMonitor(ports);
		this.#wal = new LiveWal(options.dataDirectory);
		this.#store = new LiveStore(options.dataDirectory);
		this.#pollCursor = this.#wal.from(NEWEST);
	}

	get status(): ArchiveStatus {
		return this.#status;
	}

	/** Timestamps new entries. Should be called several times per second, because the polling interval determines the precision of PITR. */
	poll(): void {
		if (!this.#readNew()) {
			// The cursor's next record was overwritten, so skip to the newest entries.
			this.#pollCursor = this.#wal.from(NEWEST);
			this.#readNew();
		}
		// On a slow disk, the store applies entries before they are written to the WAL. Clients may already have their responses.
		const index = Math.max(this.#walEnd, this.#store.state().appliedIndex);
		const time = this.#now();
		this.#marks.note(index, time);
		this.#indexAtStart ??= index;
	}

	/** False until the cluster's first leader has recorded the mark that names its branch. */
	get isReady(): boolean {
		return this.#store.read(readBranchId) !== null;
	}

	/** On the archiver, uploads new entries. On any other member, takes over if the archiver has failed. Calls must not overlap. */
	async beat(): Promise<void> {
		try {
			const observed = await this.#readHeartbeat();
			this.#observeArchiver(observed.record);
			if (this.#chain === null && this.#shouldTakeOver(observed.record)) {
				await this.#begin(observed);
			} else {
				this.#behind = 0;
			}
			if (this.#chain !== null) {
				await this.#archive(this.#chain);
			}
			this.#hasOldHeartbeat ||= observed.branch === NO_BRANCH && this.#chain !== null;
			if (this.#hasOldHeartbeat && this.#chain !== null && this.#chain.branch !== NO_BRANCH) {
				await this.#advance(this.#chain);
				// After a rollback, 0.10.0 would continue the old chain, and give the writes since the upgrade the wrong times.
				await this.#ports.target.remove(heartbeatName(NO_BRANCH));
				this.#hasOldHeartbeat = false;
			}
			await this.#maybeFindRival();
			this.#updateStatus({ isArchiver: this.#chain !== null, fault: '' });
		} catch (error) {
			this.#noteFault(error);
		}
	}

	/** Uploads the remaining entries. The store must have been closed, so that all applied entries are visible. */
	async close(): Promise<void> {
		if (this.#chain !== null) {
			await this.beat();
		}
		if (this.#chain === null && this.#status.fault === '' && this.isReady) {
			await this.#archiveRemaining().catch((error: unknown) => this.#noteFault(error));
		}
		await this.settled();
		if (this.#chain?.base === null) {
			this.#updateStatus({ fault: 'the base snapshot could not be stored' });
		}
		this.#wal.close();
		this.#store.close();
	}

	/** Waits for the upload of a base snapshot to finish. */
	async settled(): Promise<void> {
		await this.#chain?.settled();
	}

	/**
	 * When a whole cluster stops, the archiver may stop first, or may just have failed. If its chain cannot be continued, a base snapshot saves the
	 * last writes.
	 */
	async #archiveRemaining(): Promise<void> {
		const observed = await this.#readHeartbeat();
		const applied = this.#store.state().appliedIndex;
		if (observed.record?.chain && observed.record.last >= applied) {
			return;
		}
		const found = this.#continue(observed);
		if (found === BEHIND || found === DIFFERS) {
			return;
		}
		await this.#recordPosition(observed);
		if (typeof found === 'string') {
			// Without a branch, chains are ordered by time, so the snapshot of a member that lags could hide later writes.
			return observed.branch === NO_BRANCH ? undefined : this.#begin(observed);
		}
		let advanced: AdvanceResult = 'more';
		while (advanced === 'more') {
			advanced = await found.advance(applied, () => this.poll());
		}
	}

	/**
	 * Advances the position in the archiver's heartbeat, so that disks that return to an earlier state cannot archive other entries under the same
	 * indexes. The rest of the heartbeat stays, so an archiver that still runs keeps its role.
	 */
	async #recordPosition({ branch, record }: Observed): Promise<void> {
		const { marks, position } = this.#store.read((view) => ({ marks: readMarks(view), position: readPosition(view) }));
		const isAhead = record?.position !== undefined && continues(marks, record.position) && position.index > record.position.index;
		if (branch !== NO_BRANCH && isAhead && !this.#isReplaced(await listBranches(this.#ports.raw))) {
			await writeArchiverRecord(this.#ports.target, branch, { ...record, position });
		}
	}

	/** Reads the wall clock. If the clock has stepped, ends the chain at the time before the step, and leaves the old timestamps to that chain. */
	#now(): Milliseconds {
		const [now, monotonic] = [this.#ports.now(), this.#ports.monotonic()];
		const expected = Math.round(this.#clocks.now + monotonic - this.#clocks.monotonic);
		this.#clocks = { now, monotonic };
		if (Math.abs(now - expected) > CLOCK_TOLERANCE_MILLISECONDS) {
			this.#ports.logger.log('warn', 'the wall clock has stepped', { seconds: Math.round((now - expected) / 1_000) });
			this.#chain?.endAt(expected);
			this.#marks = new TimeMarks();
		}
		return now;
	}

	/** After an upgrade, the heartbeat without a branch counts until the new branch has one, so that its chain is completed without a gap. */
	async #readHeartbeat(): Promise<Observed> {
		const { target } = this.#ports;
		const branch = this.#chain?.branch ?? this.#store.read(readBranchId) ?? this.#writer().branch;
		const record = await readArchiverRecord(target, branch);
		const isUpgraded = record === null && this.#chain === null && this.#store.read(readEpoch)?.reason === 'upgrade';
		const earlier = isUpgraded ? await readArchiverRecord(target, NO_BRANCH) : null;
		return earlier?.cluster === this.#options.cluster ? { branch: NO_BRANCH, record: earlier } : { branch, record };
	}

	#writer(): Writer {
		const writer = this.#store.read((view) => readWriter(view, this.#options.cluster));
		if (writer === null) {
			throw new TargetError('away', 'the cluster has not elected a leader yet');
		}
		return writer;
	}

	/** A later branch means that another cluster writes to the target, because this cluster has gone on since that branch was opened. */
	async #maybeFindRival(): Promise<void> {
		const branch = this.#store.read(readBranchId) ?? NO_BRANCH;
		this.#listed.beats += 1;
		if (branch !== this.#listed.branch || this.#listed.beats >= BEATS_PER_LISTING) {
			this.#listed = { branch, beats: 0 };
			const ids = (await listBranches(this.#ports.raw)).map(({ id }) => id);
			this.#updateStatus({ hasRival: ids.includes(branch) && ids.at(-1) !== branch });
		}
	}

	/** Reads the new WAL records. Returns false if some were overwritten before they could be read. */
	#readNew(): boolean {
		let steps = this.#pollCursor.next();
		while (typeof steps !== 'string') {
			for (const step of steps) {
				if (step.kind === 'batch') {
					this.#vote = step.batch.hardState.vote;
					this.#walEnd = endOf(step.batch) ?? this.#walEnd;
				}
			}
			steps = this.#pollCursor.next();
		}
		return steps === 'end';
	}

	#observeArchiver(record: ArchiverRecord | null): void {
		const isNewHeartbeat = this.#monitor.observe(record, this.#store.state().appliedIndex);
		const { boot, cluster } = this.#options;
		if (this.#chain !== null && record === null) {
			// The heartbeat file is gone, so the target may have been emptied. Force a check that the chain's files still exist.
			this.#prunedAt = NEVER;
		} else if (this.#chain !== null && record !== null && (record.boot !== boot || record.beat > this.#beat)) {
			// A heartbeat that this process has not written yet shows that its machine was reverted with its memory.
			const fields = { 'remote-peer-id': record.member };
			this.#ports.logger.log('info', 'another member has taken over log archiving', fields);
			this.#chain = null;
		}
		if (isNewHeartbeat && record !== null && record.cluster !== cluster) {
			const rule = `another cluster (${record.cluster}) archives its log there: each cluster needs its own --backup-target`;
			throw new TargetError('settings', `${this.#ports.target.location}: ${rule}`);
		}
		if (this.#chain === null && record !== null) {
			this.#marks.forget(record.last);
			this.#updateStatus({ covered: record.covered });
		}
	}

	#shouldTakeOver(record: ArchiverRecord | null): boolean {
		// If this member was the archiver before it restarted, it resumes immediately.
		if (record?.member === this.#options.member && record.cluster === this.#options.cluster) {
			return true;
		}
		return this.#monitor.missed >= (record === null ? 0 : BEATS_MISSED_MAX) + this.#rank();
	}

	/** The member with the lowest rank is the first to take over as archiver. The leader ranks last, because it is the busiest member. */
	#rank(): number {
		const { slot } = this.#options;
		const voters = this.#store.read((view) => readMembers(view)).filter(({ learner }) => !learner);
		const others = voters.filter((member) => member.slot !== slot && member.slot !== this.#vote);
		return this.#vote === slot ? others.length : others.filter((member) => member.slot < slot).length;
	}

	/** Continues the existing chain or starts a new one. Does neither while waiting for this member's log to catch up with the archive. */
	async #begin(observed: Observed): Promise<void> {
		this.#behind += 1;
		const isWaiting = this.#behind <= BEATS_BEHIND_MAX;
		// This thread cannot ask the leader, so at first, it takes an unknown mark for one that this member has not applied yet.
		const content = await claimBranch(this.#ports, this.#writer(), 'continue').catch((error: unknown) =>
			isWaiting && error instanceof TargetError && error.kind === 'history' ? null : Promise.reject(error),
		);
		if (content === null || this.#isReplaced(content.branches)) {
			return;
		}
		const found = this.#continue(observed);
		if (typeof found !== 'string') {
			this.#ports.logger.log('info', 'this member has taken over log archiving', { chain: found.name, from: found.last + 1 });
			this.#chain = found;
		} else if (found === BEHIND && isWaiting) {
			return;
		} else if (observed.branch !== NO_BRANCH && (found === BEHIND || found === DIFFERS)) {
			throw found === BEHIND ? new TargetError('away', BEHIND) : pausedError(content.location);
		} else {
			this.#startNewChain(found, await this.#labelChain(), this.#store.copy());
		}
		this.#behind = 0;
	}

	/** After a restore, an old machine may boot alone. It counts as a second cluster only once a quorum has committed an entry. */
	#isReplaced(branches: readonly Pick<Branch, 'id'>[]): boolean {
		const own = branches.findIndex(({ id }) => id === this.#store.read(readBranchId));
		return own >= 0 && own < branches.length - 1 && this.#store.state().appliedIndex <= (this.#indexAtStart ?? 0);
	}

	/** Continues the existing chain, or returns the reason why it cannot. */
	#continue({ branch, record }: Observed): ChainWriter | string {
		const marks = this.#store.read(readMarks);
		const committed = this.#store.state().appliedIndex;
		const position = branch === NO_BRANCH ? undefined : record?.position;
		if (position !== undefined && (!continues(marks, position) || committed < position.index)) {
			const isPruned = position.index <= (marks.findLast(({ followsGap }) => followsGap)?.index ?? 0);
			return isPruned ? 'the log archive was off for a long time' : BEHIND;
		}
		if (record === null || record.chain === null) {
			return 'no log archive exists yet';
		}
		const { name, ...base } = record.chain;
		const { last, proof } = record;
		if (proof === null) {
			return 'no archived entry proves that the archive belongs to this cluster';
		}
		// A recovery raises the revision outside the log. A replay across it would give later transactions other results than the members got.
		if (proof.index < readForcedIndex(this.#options.dataDirectory)) {
			return 'the cluster was recovered from the loss of its quorum';
		}
		const found = new CommittedEntries(this.#wal.from(proof.index), proof.index).take(committed, PROOF_BYTES_MAX);
		if (found === null) {
			return `this member's WAL no longer contains entry ${proof.index}`;
		}
		if (found.payloads.length === 0 || committed < last) {
			return BEHIND;
		}
		const first = { first: found.first, terms: found.terms.slice(0, 1), kinds: found.kinds.slice(0, 1), payloads: found.payloads.slice(0, 1) };
		if (proofIn(first)?.digest !== proof.digest) {
			return DIFFERS;
		}
		const entries = new CommittedEntries(this.#wal.from(proof.index), (last + 1) as Index);
		const ports = this.#chainPorts();
		if (this.#monitor.isSameClock(record)) {
			return new ChainWriter({ name, branch, entries, proof, base }, ports);
		}
		// This member's timestamps do not fit the chain, so it only adds the missing entries.
		const chain = new ChainWriter({ name, branch, entries, proof, base }, { ...ports, marks: new TimeMarks() });
		chain.endAt((record.time ?? record.covered) + 1);
		return chain;
	}

	/** Throws if this cluster may not write to the target. */
	async #labelChain(): Promise<NewChain> {
		const writer = this.#writer();
		const { archive } = await claimBranch(this.#ports, writer, 'continue');
		const starts = archive.map((name) => startOfChain(parseName(unencryptedName(name))?.chain ?? ''));
		const name = chainName(
			starts.reduce((latest, start) => Math.max(latest, start + 1), this.#now()),
			this.#ports.random(),
		);
		await writeLabel(this.#ports.raw, { ...this.#store.read(readPosition), branch: writer.branch, subject: name });
		return { name, branch: writer.branch };
	}

	#startNewChain(reason: string, { name, branch }: NewChain, copy: StoreCopy): ChainWriter {
		const next = (copy.state.appliedIndex + 1) as Index;
		const entries = new CommittedEntries(this.#wal.from(next), next);
		this.#ports.logger.log('info', 'starting a new log archive chain with a new base snapshot', { chain: name, from: next, reason });
		const ports = this.#chainPorts();
		this.#chain = new ChainWriter({ name, branch, entries, proof: null, base: null }, ports);
		this.#chain.makeBase(() => copy);
		return this.#chain;
	}

	async #archive(chain: ChainWriter): Promise<void> {
		if (chain.branch !== this.#store.read(readBranchId)) {
			return this.#replace(chain, 'the cluster has begun a new branch');
		}
		if (chain.base !== null && !(await this.#maybePrune(chain))) {
			return this.#handleGap(chain, 'log archive files are missing from the backup target');
		}
		if (!(await this.#catchUp(chain))) {
			return this.#handleGap(chain, 'the backup target was unavailable for too long, and the WAL no longer has the next entry');
		}
		if (chain.isEnding) {
			return this.#replace(chain, 'the clock does not continue the timestamps of the previous chain');
		}
		// Not before this point, because a chain that replaces this one needs the marks from its base snapshot on.
		this.#marks.forget(chain.lastFinal);
		const { base } = chain;
		if (
			base === null ||
			Math.abs(chain.time - base.baseAt) >= this.#options.baseMilliseconds ||
			isReplayTooLong(base.bytesSinceBase, () => this.#store.usedBytes())
		) {
			chain.makeBase(() => this.#store.copy());
		}
	}

	/** Uploads all committed entries. Returns false if the WAL no longer has the next one. */
	async #catchUp(chain: ChainWriter): Promise<boolean> {
		let advanced: AdvanceResult = 'more';
		while (advanced === 'more') {
			advanced = await this.#advance(chain);
		}
		return advanced === 'done';
	}

	/** Starts a new chain without a gap: the old chain first receives the entries up to the new base snapshot. */
	async #replace(chain: ChainWriter, reason: string): Promise<void> {
		const next = await this.#labelChain();
		const copy = this.#store.copy();
		try {
			await this.#catchUp(chain);
		} catch (error) {
			await copy.written.then((file) => (file === null ? undefined : rm(file, { force: true })));
			throw error;
		}
		this.#startNewChain(reason, next, copy);
	}

	/** Writes one chunk, then a heartbeat. */
	async #advance(chain: ChainWriter): Promise<AdvanceResult> {
		// Poll first, so that entries written before `time` get an earlier timestamp.
		this.poll();
		const { time } = chain;
		const advanced = await chain.advance(this.#store.state().appliedIndex, () => this.poll());
		const { branch, position } = this.#store.read((view) => ({ branch: readBranchId(view), position: readPosition(view) }));
		// A heartbeat in an earlier branch would look like that of another cluster.
		if (advanced === 'lost' || branch !== chain.branch) {
			return advanced;
		}
		const { cluster, member, boot, dataDirectory } = this.#options;
		const { name, base, last, proof } = chain;
		const covered = advanced === 'more' ? this.#status.covered : chain.coveredAt(time);
		this.#beat += 1;
		const kept = base === null ? null : { name, ...base };
		const progress = { chain: kept, last, proof, covered, time: chain.time, position };
		const v2 = { isServed: readV2Default(dataDirectory), forwards: readV2Forwarding(dataDirectory) };
		await writeArchiverRecord(this.#ports.target, branch, { format: 1, cluster, member, boot, beat: this.#beat, ...progress, v2 });
		if (base !== null) {
			this.#updateStatus({ covered });
		}
		return advanced;
	}

	/** Starts a new chain. The states between the last archived entry and the new base snapshot cannot be restored. */
	async #handleGap(chain: ChainWriter, reason: string): Promise<void> {
		const next = await this.#labelChain();
		const fields = { reason, chain: chain.name, last: chain.last };
		this.#ports.logger.log('error', 'the log archive has a gap; archiving continues from a new base snapshot', fields);
		this.#updateStatus({ gaps: this.#status.gaps + 1 });
		// Write a heartbeat at once. If the last one were still the previous archiver's, this member would give up the new chain, and continue the old.
		await this.#advance(this.#startNewChain('the log archive has a gap', next, this.#store.copy()));
	}

	/** Removes expired files. Returns false if files of the current chain are missing. */
	async #maybePrune({ last, name: own, time: until }: ChainWriter): Promise<boolean> {
		const time = this.#ports.monotonic();
		if (time - this.#prunedAt < PRUNE_MILLISECONDS) {
			return true;
		}
		const { appliedIndex } = this.#store.state();
		const kept = await pruneArchive(this.#ports, this.#writer(), { ...this.#options, appliedIndex, growing: { chain: own, until } });
		this.#prunedAt = time;
		return kept !== undefined && lastRestorableIndex(kept) >= last;
	}

	/** Checks for a step first, so that the chain gets the timestamps of the present clock. */
	#chainPorts(): ChainPorts {
		this.#now();
		return { target: this.#ports.target, marks: this.#marks, now: () => this.#now() };
	}

	/** Rethrows any error that is not the target's. */
	#noteFault(error: unknown): void {
		if (!(error instanceof TargetError)) {
			throw error;
		}
		this.#updateStatus({ fault: error.message });
	}

	/** Updates the status, and logs when a failure starts or ends. */
	#updateStatus(changed: Partial<ArchiveStatus>): void {
		const { fault: previous } = this.#status;
		this.#status = { ...this.#status, ...changed };
		const { fault } = this.#status;
		const { logger } = this.#ports;
		if (fault !== '' && previous === '') {
			logger.log('warn', 'failed to archive the log', { reason: fault });
		} else if (fault === '' && previous !== '') {
			logger.log('info', 'log archiving has resumed');
		}
	}
}

/** Returns the last log index after this batch, or null if the batch does not change it. */
function endOf({ entries, truncateFrom, resetTo }: LogBatch): number | null {
	if (entries.terms.length > 0) {
		return entries.first + entries.terms.length - 1;
	}
	return truncateFrom === null ? (resetTo?.index ?? null) : truncateFrom - 1;
}
