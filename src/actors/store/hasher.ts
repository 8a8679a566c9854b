/**
 * Computes HashKV of the local store for the corruption check. Jobs run one at a time, in throttled time slices. This bounds the share of the store
 * thread's time spent on hashing, regardless of the store's size.
 */
import { CODES } from '../../base/error-codes.ts';
import { schedulerOf } from '../../protocol/interfaces/executor.ts';
import type { PeerHash } from '../../protocol/messages.ts';
import { findChangesHash } from '../../state/mvcc/compaction-hash.ts';
import { HashKv } from '../../state/mvcc/hash-kv.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import type { JobPorts } from './ports.ts';

/** `hashRevision` is the revision that was hashed. */
export type HashDone = (hash: PeerHash, hashRevision: number) => void;

interface Job {
	readonly revision: number;
	hash: HashKv;
	readonly done: HashDone[];
}

const JOBS_MAX = 16;
const PAGE_RECORDS = 64;

export class StoreHasher {
	readonly #ports: JobPorts;
	readonly #jobs: Job[] = [];
	readonly #scheduleSlice: () => void;

	constructor(ports: JobPorts) {
		this.#ports = ports;
		this.#scheduleSlice = schedulerOf(ports.executor, () => this.#run());
	}

	/** Hashes the store at `revision` (0 for the latest). `done` is called in a later iteration, or immediately with an error if the queue is full. */
	request(revision: number, done: HashDone): void {
		const existing = revision > 0 ? this.#jobs.find((job) => job.revision === revision) : undefined;
		if (existing !== undefined) {
			existing.done.push(done);
		} else if (this.#jobs.length >= JOBS_MAX) {
			done(refused(CODES.too_many_requests.code), 0);
		} else {
			this.#jobs.push({ revision, hash: new HashKv(revision), done: [done] });
			this.schedule();
		}
	}

	/** Returns the hash of the changes that the sweep visited for the compaction at `revision`, or an error if that sweep is not the last one. */
	ofCompaction(revision: number): PeerHash {
		const { environment, mayRun } = this.#ports;
		const stored = mayRun() ? environment.engine.read((view) => findChangesHash(view, revision)) : null;
		if (stored === null) {
			return refused(CODES.compacted.code);
		}
		const state = environment.engine.read(readStoreState);
		return { code: CODES.ok.code, applied: state.appliedIndex, revision: state.revision, compactRevision: stored.compactRevision, hash: stored.hash };
	}

	/** Also called on every tick, which resumes hashing after a snapshot was installed. */
	schedule(): void {
		if (this.#jobs.length > 0) {
			this.#scheduleSlice();
		}
	}

	/** Restarts the jobs after the store was replaced. */
	reopen(): void {
		for (const job of this.#jobs) {
			job.hash = new HashKv(job.revision);
		}
	}

	#run(): void {
		const { environment, slice, mayRun } = this.#ports;
		const job = this.#jobs[0];
		if (job === undefined || !mayRun()) {
			return;
		}
		slice.begin();
		const outcome = environment.engine.read((view): Parameters<HashDone> | null => {
			for (;;) {
				const page = job.hash.step(view, PAGE_RECORDS);
				if (page.kind === 'hash_kv') {
					const { revision, compactRevision, hashRevision, hash } = page;
					return [{ code: CODES.ok.code, applied: readStoreState(view).appliedIndex, revision, compactRevision, hash }, hashRevision];
				}
				if (page.kind === 'refusal') {
					return [refused(page.code), 0];
				}
				if (slice.isSpent(PAGE_RECORDS)) {
					return null;
				}
			}
		});
		if (outcome !== null) {
			this.#jobs.shift();
			for (const done of job.done) {
				done(...outcome);
			}
		}
		this.schedule();
	}
}

function refused(code: number): PeerHash {
	return { code, applied: 0, revision: 0, compactRevision: -1, hash: 0 };
}
