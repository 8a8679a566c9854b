/**
 * Refuses a deletion that does not fit on the disk of a voter. A deletion is one LMDB transaction. Once it is in the Raft log, it would end that
 * member at every start.
 *
 * A member counts as short of space before it loses the space to delete all keys (storage/fs/full-disk.ts). The cost of a deletion is therefore
 * computed only while a voter is short, and a deletion is refused only if other files, or writes through other members, have taken that space.
 */
import type { EngineReader, ReadView } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { type AuthContext, checkTxn } from '../../state/auth/check.ts';
import { checkLeaseWrite } from '../../state/auth/check-lease.ts';
import { type Deletion, DeletionCost, type FindPages, isSmallDeletion } from '../../state/lease/deletion-cost.ts';
import { hasRangeDeletion } from '../../state/lease/deletion-size.ts';
import { DISK_CHECK_MILLISECONDS } from './disk-guard.ts';
import type { VoterDisk, VoterDisks } from './voter-disks.ts';

export interface DeletionGatePorts {
	/** Returns the reader of the store's current generation. */
	readonly reader: () => Pick<EngineReader, 'read'>;
	readonly findPages: FindPages;
	/** An upper bound of the space that a deletion of all keys needs. */
	readonly deletionBytesMax: () => number;
	/** Measures this member's DiskState.usableBytes. Returns null unless the member is a voter. */
	readonly ownUsableBytes: () => number | null;
	/** Waits until reads see all entries that this member has applied. */
	readonly awaitApplied: (done: () => void) => void;
	readonly voters: Pick<VoterDisks, 'recent' | 'query'>;
	readonly later: (milliseconds: number, work: () => void) => void;
}

export interface DeletionRequest {
	readonly deletion: Deletion;
	/** A deletion that the store will deny needs no space, and its sender must not learn how many keys it covers. */
	readonly isPermitted: (view: ReadView) => boolean;
	/** Must call `settled` once the outcome is known or the proposal has timed out. */
	readonly propose: (settled: () => void) => void;
	readonly refuse: (advice: string) => void;
}

interface Limit {
	readonly member: string;
	readonly usableBytes: number;
}

/** Left for what follows the deletion: LMDB's free list, the checkpoint's file, and the first step of a compaction. */
const SPARE_BYTES = 2 ** 20;
/** After this time, the reports of the other voters reflect the deletions and compactions that have finished. */
const REPORT_MILLISECONDS = 2 * DISK_CHECK_MILLISECONDS;
/** Beyond this many keys, the upper bound may decide, because visiting millions of keys would take longer than a client waits. */
const VISITED_KEYS_MIN = 50_000;
/** The advised part takes this share of the space. The last part's tombstones outlast the compaction, and the defragmentation must copy them. */
const PART_SHARE = 1 / 8;
const MEBIBYTE = 2 ** 20;
const NOTHING = (): void => {};

/** Applies the same rules as the store (actors/store/command-execution.ts). */
export function isDeletionPermitted(context: AuthContext, deletion: Deletion): boolean {
	const { auth, identity, view } = context;
	if (!auth.enabled) {
		return true;
	}
	if (deletion.kind === 'lease_revoke') {
		return checkLeaseWrite(auth, identity, view, deletion.id) === CODES.ok.code;
	}
	return checkTxn(context, { kind: 'txn', compares: [], success: [deletion], failure: [] }) === CODES.ok.code;
}

export class DeletionGate {
	readonly #selfName: string;
	readonly #ports: DeletionGatePorts;
	/** Large deletions run one at a time while not all keys could be deleted, or each would count on the same space. Each entry is a request in flight. */
	readonly #queue: DeletionRequest[] = [];

	constructor(selfName: string, ports: DeletionGatePorts) {
		this.#selfName = selfName;
		this.#ports = ports;
	}

	/** False for a request that can be proposed without a call of `admit`. */
	isLarge(deletion: Deletion): boolean {
		return (deletion.kind === 'lease_revoke' || hasRangeDeletion(deletion)) && !this.#read((view) => isSmallDeletion(view, deletion));
	}

	admit(request: DeletionRequest): void {
		this.#ports.voters.recent((reports) => {
			const limit = this.#limitOf(reports);
			if (limit === null || !this.#read(request.isPermitted)) {
				request.propose(NOTHING);
			} else if (this.#fitsAllKeys(limit)) {
				this.#decide(request, limit, NOTHING);
			} else if (this.#queue.push(request) === 1) {
				this.#checkQueue(reports.length === 0 ? 0 : REPORT_MILLISECONDS);
			}
		});
	}

	/** Decides on the first request of the queue with fresh reports, and continues once that request has settled. */
	#checkQueue(delayMilliseconds: number): void {
		const { later, voters, awaitApplied } = this.#ports;
		const [request] = this.#queue;
		if (request === undefined) {
			return;
		}
		const next = (): void => {
			this.#queue.shift();
			this.#checkQueue(delayMilliseconds);
		};
		later(delayMilliseconds, () => awaitApplied(() => voters.query((reports) => this.#decide(request, this.#limitOf(reports), next))));
	}

	#decide(request: DeletionRequest, limit: Limit | null, settled: () => void): void {
		if (limit === null) {
			request.propose(settled);
			return;
		}
		const cost = this.#read((view) => new DeletionCost(view, request.deletion));
		this.#compare(cost, limit, (advice) => {
			if (advice === null) {
				request.propose(settled);
			} else {
				request.refuse(advice);
				settled();
			}
		});
	}

	#fitsAllKeys({ usableBytes }: Limit): boolean {
		return this.#ports.deletionBytesMax() + SPARE_BYTES <= usableBytes;
	}

	/** Computes the cost in steps, so that the worker serves other requests meanwhile. Passes null to `done` if the deletion fits. */
	#compare(cost: DeletionCost, limit: Limit, done: (advice: string | null) => void): void {
		const bytesMax = Math.max(SPARE_BYTES, limit.usableBytes - SPARE_BYTES);
		this.#read((view) => cost.step(view, this.#ports.findPages));
		if (cost.bytes > bytesMax) {
			const keys = Number(Math.ceil((PART_SHARE * cost.keys * bytesMax) / cost.bytes).toPrecision(1));
			const problem = `member ${limit.member} can use only ${Math.floor(limit.usableBytes / MEBIBYTE)} MiB`;
			const inParts = `delete at most ${keys} keys at a time, run a physical compaction after each part, and then defragment`;
			done(`${problem}; remove other files from its disk, or ${inParts}`);
		} else if (cost.isComplete || (cost.keys >= VISITED_KEYS_MIN && this.#fitsAllKeys(limit))) {
			done(null);
		} else {
			this.#ports.later(0, () => this.#compare(cost, limit, done));
		}
	}

	/** Returns the voter with the least space, or null if no voter is known to be short. */
	#limitOf(reports: readonly VoterDisk[]): Limit | null {
		const others = reports.map(({ member, disk }) => ({ member: member.name, usableBytes: disk?.usableBytes ?? null }));
		const all = [{ member: this.#selfName, usableBytes: this.#ports.ownUsableBytes() }, ...others];
		const limits = all.filter((each): each is Limit => each.usableBytes !== null);
		return limits.sort((a, b) => a.usableBytes - b.usableBytes)[0] ?? null;
	}

	#read<T>(work: (view: ReadView) => T): T {
		return this.#ports.reader().read(work);
	}
}
