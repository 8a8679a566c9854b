/**
 * Archives the Raft log at the backup target for point-in-time recovery (PITR), on a dedicated thread. Every member polls its own WAL and timestamps
 * new entries. Only one member, the archiver (archiver-record.ts), uploads them. The archive consists of chains, each a base snapshot and the entries
 * that follow it without a gap. If an entry leaves the WAL before it is uploaded, the archiver logs an error and starts a new chain.
 */
import type { Index } from '../../../base/brand.ts';
import type { Logger } from '../../../protocol/interfaces/logger.ts';
import { readMembers } from '../../../state/members/storage.ts';
import type { LogBatch } from '../../../storage/wal/log-store.ts';
import type { BackupTarget } from '../target.ts';
import { TargetError } from '../targets/error.ts';
import { ArchiverMonitor } from './archiver-monitor.ts';
import { type ArchivedChain, type ArchiverRecord, proofIn, readArchiverRecord, writeArchiverRecord } from './archiver-record.ts';
import { chainsOf, lastRestorableIndex, obsoleteOf } from './catalog.ts';
import { type AdvanceResult, ChainWriter, isReplayTooLong } from './chain-writer.ts';
import { CommittedEntries } from './committed-entries.ts';
import { LiveStore } from './live-store.ts';
import { LiveWal, type WalCursor } from './live-wal.ts';
import { chainName, FOLDER, type Milliseconds } from './names.ts';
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
	/** When `quorate import` created the data directory. Absent if the directory was not imported. */
	readonly importedAt?: Milliseconds;
}

export interface LogArchivePorts {
	readonly target: BackupTarget;
	readonly logger: Logger;
	readonly now: () => Milliseconds;
	/** Returns 32 random bits. */
	readonly random: () => number;
}

export interface ArchiveStatus {
	readonly isArchiver: boolean;
	/** As far as this member knows, all writes before this time are archived. 0 if unknown. */
	readonly covered: Milliseconds;
	/** Why the last access to the target failed, or empty if it succeeded. */
	readonly fault: string;
	readonly gaps: number;
}

/** An archiver that misses this many heartbeats is considered dead. */
const BEATS_MISSED_MAX = 3;
/** The number of heartbeat intervals that a new archiver waits for its own log to catch up with the archive. After that, it starts a new chain. */
const BEATS_BEHIND_MAX = 5;
const PRUNE_MILLISECONDS = 3_600_000;
const PROOF_BYTES_MAX = 1;
const NEWEST = Number.POSITIVE_INFINITY as Index;
const BEHIND = "this member's log is behind the archive";

export class LogArchive {
	readonly #options: LogArchiveOptions;
	readonly #ports: LogArchivePorts;
	readonly #wal: LiveWal;
	readonly #store: LiveStore;
	readonly #marks = new TimeMarks();
	#pollCursor: WalCursor;
	/** The last index in the WAL, as of the latest poll. */
	#walEnd = 0;
	/** The slot (small integer ID) of the member that this member last voted for. On the leader, this is its own slot. */
	#vote = 0;
	#chain: ChainWriter | null = null;
	#beat = 0;
	readonly #monitor = new ArchiverMonitor();
	#behind = 0;
	#prunedAt = 0;
	#status: ArchiveStatus = { isArchiver: false, covered: 0, fault: '', gaps: 0 };

	constructor(options: LogArchiveOptions, ports: LogArchivePorts) {
		this.#options = options;
		this.#ports = ports;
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
		this.#marks.note(Math.max(this.#walEnd, this.#store.state().appliedIndex), this.#ports.now());
	}

	/** On the archiver, uploads new entries. On any other member, takes over if the archiver has failed. Calls must not overlap. */
	async beat(): Promise<void> {
		try {
			const record = await this.#readArchiverRecord();
			this.#observeArchiver(record);
			if (this.#chain === null && this.#shouldTakeOver(record)) {
				this.#chain = this.#begin(record);
			}
			if (this.#chain !== null) {
				await this.#archive(this.#chain);
			}
			this.#updateStatus({ isArchiver: this.#chain !== null, fault: '' });
		} catch (error) {
			if (!(error instanceof TargetError)) {
				throw error;
			}
			this.#updateStatus({ fault: error.message });
		}
	}

	/** If this member is the archiver, uploads the remaining entries before closing. */
	async close(): Promise<void> {
		if (this.#chain !== null) {
			await this.beat();
		}
		await this.#chain?.settled();
		this.#wal.close();
		this.#store.close();
	}

	/**
	 * Ignores a heartbeat written before this data directory was imported, because it comes from the cluster that existed before the restore. Waiting
	 * for that cluster's archiver to time out would leave the restored cluster's first writes out of the archive.
	 */
	async #readArchiverRecord(): Promise<ArchiverRecord | null> {
		const { importedAt = 0, cluster } = this.#options;
		const record = await readArchiverRecord(this.#ports.target);
		const isStale = this.#chain === null && record?.cluster === cluster && record.covered > 0 && record.covered < importedAt;
		return isStale ? null : record;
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
			this.#prunedAt = 0;
		} else if (this.#chain !== null && record?.boot !== boot) {
			const fields = { 'remote-peer-id': record?.member ?? '' };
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

	/** Continues the existing chain or starts a new one. Returns null while waiting for this member's log to catch up with the archive. */
	#begin(record: ArchiverRecord | null): ChainWriter | null {
		const found = record === null || record.chain === null ? 'no log archive exists yet' : this.#continue(record, record.chain);
		if (typeof found !== 'string') {
			this.#behind = 0;
			return found;
		}
		if (found === BEHIND && this.#behind < BEATS_BEHIND_MAX) {
			this.#behind += 1;
			return null;
		}
		return this.#startNewChain(found);
	}

	/** Continues the existing chain, or returns the reason why it cannot. */
	#continue({ last, proof }: ArchiverRecord, { name, ...base }: ArchivedChain): ChainWriter | string {
		if (proof === null) {
			return 'no archived entry proves that the archive belongs to this cluster';
		}
		const committed = this.#store.state().appliedIndex;
		const found = new CommittedEntries(this.#wal.from(proof.index), proof.index).take(committed, PROOF_BYTES_MAX);
		if (found === null) {
			return `this member's WAL no longer contains entry ${proof.index}`;
		}
		if (found.payloads.length === 0 || committed < last) {
			return BEHIND;
		}
		const first = { first: found.first, terms: found.terms.slice(0, 1), kinds: found.kinds.slice(0, 1), payloads: found.payloads.slice(0, 1) };
		if (proofIn(first)?.digest !== proof.digest) {
			return `entry ${proof.index} differs from the archive: the cluster was restored`;
		}
		this.#ports.logger.log('info', 'this member has taken over log archiving', { chain: name, from: last + 1 });
		const entries = new CommittedEntries(this.#wal.from(proof.index), (last + 1) as Index);
		return new ChainWriter({ name, entries, proof, base }, this.#chainPorts());
	}

	#startNewChain(reason: string): ChainWriter {
		const { logger, now, random } = this.#ports;
		const copy = this.#store.copy();
		const next = (copy.state.appliedIndex + 1) as Index;
		const name = chainName(now(), random());
		const entries = new CommittedEntries(this.#wal.from(next), next);
		logger.log('info', 'starting a new log archive chain with a new base snapshot', { chain: name, from: next, reason });
		const chain = new ChainWriter({ name, entries, proof: null, base: null }, this.#chainPorts());
		chain.makeBase(() => copy);
		return chain;
	}

	async #archive(chain: ChainWriter): Promise<void> {
		const time = this.#ports.now();
		if (chain.base !== null && !(await this.#maybePrune(chain, time))) {
			return this.#handleGap(chain, 'log archive files are missing from the backup target');
		}
		let isMore = true;
		while (isMore) {
			const advanced = await this.#advance(chain);
			if (advanced === 'lost') {
				return this.#handleGap(chain, 'the backup target was unavailable for too long, and the WAL no longer has the next entry');
			}
			isMore = advanced === 'more';
		}
		const { base } = chain;
		if (
			base === null ||
			time - base.baseAt >= this.#options.baseMilliseconds ||
			isReplayTooLong(base.bytesSinceBase, () => this.#store.usedBytes())
		) {
			chain.makeBase(() => this.#store.copy());
		}
	}

	/** Writes one chunk, then a heartbeat. */
	async #advance(chain: ChainWriter): Promise<AdvanceResult> {
		// Poll first, so that entries written before `time` get an earlier timestamp.
		this.poll();
		const time = this.#ports.now();
		const advanced = await chain.advance(this.#store.state().appliedIndex, () => this.poll());
		if (advanced === 'lost') {
			return advanced;
		}
		const { cluster, member, boot } = this.#options;
		const { name, base, last, proof } = chain;
		const covered = advanced === 'more' ? this.#status.covered : chain.coveredAt(time);
		this.#beat += 1;
		const kept = base === null ? null : { name, ...base };
		await writeArchiverRecord(this.#ports.target, { format: 1, cluster, member, boot, beat: this.#beat, chain: kept, last, proof, covered });
		if (base !== null) {
			this.#updateStatus({ covered });
		}
		return advanced;
	}

	/** Starts a new chain. The states between the last archived entry and the new base snapshot cannot be restored. */
	#handleGap(chain: ChainWriter, reason: string): void {
		const fields = { reason, chain: chain.name, last: chain.last };
		this.#ports.logger.log('error', 'the log archive has a gap; archiving continues from a new base snapshot', fields);
		this.#updateStatus({ gaps: this.#status.gaps + 1 });
		this.#chain = this.#startNewChain('the log archive has a gap');
	}

	/** Removes expired files. Returns false if files of the current chain are missing. */
	async #maybePrune({ last, name: own }: ChainWriter, time: Milliseconds): Promise<boolean> {
		if (time - this.#prunedAt < PRUNE_MILLISECONDS) {
			return true;
		}
		const { target } = this.#ports;
		const names = (await target.list(FOLDER)).map(({ name }) => name);
		for (const name of obsoleteOf(names, time - this.#options.keepMilliseconds)) {
			await target.remove(name);
		}
		this.#prunedAt = time;
		const kept = chainsOf(names).find(({ name }) => name === own);
		return kept !== undefined && lastRestorableIndex(kept) >= last;
	}

	#chainPorts() {
		return { target: this.#ports.target, marks: this.#marks, now: this.#ports.now };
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
