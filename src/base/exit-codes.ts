/**
 * The exit codes of the process. exit-code-help.ts and docs/reference/errors.md explain them. A code is never reused. As in etcd, a bad flag exits
 * with 2 and a bad configuration with 1. Every other cause has its own code.
 */
export const EXIT_CODES = {
	bad_config: 1,
	bad_flag: 2,
	listen_failed: 3,
	/** The data directory is open in another process. */
	data_dir_busy: 4,
	/** The data directory belongs to another member or cluster. */
	data_dir_foreign: 5,
	/** The data directory cannot be read or written, or has an unknown format. */
	data_dir_unusable: 6,
	/** No member of the cluster responded, or --initial-cluster does not match the membership. */
	join_failed: 7,
	/** A member with this ID has already run with another data directory. */
	member_known: 8,
	member_removed: 9,
	/** A write or fsync failed, so the state of the disk is unknown. */
	disk_failed: 10,
	/** The disk that holds the log is full. */
	disk_full: 11,
	/** A log record that was fsynced cannot be read back. */
	log_damaged: 12,
	/** The log is missing entries that the member has applied or acknowledged. The member must be rebuilt from its peers. */
	log_lost: 13,
	/** The store is corrupt, or its checkpoint file is missing. */
	store_damaged: 14,
	/** The snapshot, backup or recovery point to import is unavailable or corrupt. */
	snapshot_unusable: 15,
	/** The discovery token does not exist, or the expected number of members has already registered with it. */
	discovery_failed: 16,
	/** The data directory has run at the same time as another copy of the same member. */
	member_cloned: 17,
	/** A thread exited unexpectedly. */
	actor_died: 20,
	assertion: 21,
	unhandled: 22,
	/** The member did not stop in time and was terminated. */
	stop_timed_out: 23,
	/** The launcher (the parent process that started this member) has exited. */
	launcher_gone: 24,
} as const;

export type FatalReason = keyof typeof EXIT_CODES;

/** The recovery advice appended to every corruption error. The data directory must be kept because it may hold the only copy of the data. */
export const REBUILD =
	'keep the data directory, since the remaining data may be intact. If a majority of the other members is running, ' +
	"rebuild this member from its peers: move its data directory away, run 'quorate member replace NAME' and start it with the printed command " +
	"(or 'etcdctl member remove ID', 'etcdctl member add NAME --peer-urls=URL' and --initial-cluster-state existing). " +
	'Otherwise, import the latest snapshot into a new directory';

/** An unrecoverable hardware, OS or logic failure. If it is not caught, the process logs one line and exits with the code for `reason`. */
export class FatalError extends Error {
	override readonly name = 'FatalError';
	readonly reason: FatalReason;

	/** Matches by name, because each bundle of the built program has its own copy of this class. */
	static override [Symbol.hasInstance](error: unknown): boolean {
		return error instanceof Error && error.name === 'FatalError';
	}

	constructor(reason: FatalReason, message: string, options?: { cause?: unknown }) {
		super(message, options);
		this.reason = reason;
	}
}
