/** The meaning and remedy of each exit code, in Markdown. Used by docs/reference/errors.md and `quorate doctor`. */
import type { FatalReason } from './exit-codes.ts';

export interface ExitCodeHelp {
	readonly meaning: string;
	readonly remedy: string;
}

const REPLACE = 'run `quorate member replace NAME` against the other members, and start this one with the command that it prints';
const REBUILD = `If a majority of the other members is running, move the data directory away (do not delete it), ${REPLACE}. Otherwise, restore the latest backup into a new directory.`;
const REPORT = 'Restart the member. This is a bug in quorate: report the log line and the stack trace.';

export const EXIT_CODE_HELP: Readonly<Record<FatalReason, ExitCodeHelp>> = {
	bad_config: {
		meaning: 'A configuration value is invalid',
		remedy: 'Correct the option that the log line names. The data was not touched.',
	},
	bad_flag: { meaning: 'Unknown or malformed flag', remedy: 'See `quorate --help`.' },
	listen_failed: {
		meaning: 'A listen address is in use or cannot be bound',
		remedy: 'Find the process that is using the port, or choose another address.',
	},
	data_dir_busy: {
		meaning: 'Another process has the data directory or the WAL directory open',
		remedy: 'Stop the process that the log line names, or choose another `--data-dir`.',
	},
	data_dir_foreign: {
		meaning: 'The data directory or the WAL directory belongs to another member or cluster, or most members were restored from another backup',
		remedy: 'Check `--name`, `--data-dir` and `--wal-dir`. After a restore, follow the message.',
	},
	data_dir_unusable: {
		meaning: 'The data directory or the WAL directory cannot be read or written, or has an unknown format',
		remedy: 'Check its owner and permissions. For an unknown format, use the version of quorate that wrote it, or a later one.',
	},
	join_failed: {
		meaning: 'The member could not join: no member responded, or `--initial-cluster` does not match the cluster',
		remedy: 'Add the member first (`etcdctl member add`), and use the `--initial-cluster` value that it prints.',
	},
	member_known: {
		meaning: 'A member with this ID has already run with another data directory',
		remedy: `Check that the disk with the original data directory is mounted. If the data is lost, ${REPLACE}.`,
	},
	member_removed: {
		meaning: 'This member was removed from its cluster',
		remedy: 'None, if that was intended. The data directory can be deleted.',
	},
	disk_failed: {
		meaning: 'A write or fsync failed, so the state of the disk is unknown',
		remedy: `The disk may be faulty: replace it before restarting. If the data is lost, ${REPLACE}.`,
	},
	disk_full: { meaning: 'The disk is full', remedy: 'Free some space, or enlarge the volume, and restart the member.' },
	log_damaged: { meaning: 'The Raft log is corrupt; the error message gives the location', remedy: REBUILD },
	log_lost: { meaning: 'The Raft log is missing entries that the member has applied or acknowledged', remedy: REBUILD },
	store_damaged: {
		meaning: 'The store is corrupt, has no checkpoint, or differs from the stores of the other members',
		remedy: REBUILD,
	},
	snapshot_unusable: {
		meaning: 'The snapshot, backup or recovery point to import is unavailable or corrupt',
		remedy: 'Check the path or the backup target that the message names. If the file is corrupt, use another copy or another backup.',
	},
	discovery_failed: {
		meaning: 'The discovery token already has all its members, or the token does not exist',
		remedy: 'The log line gives the cause. To add a member to a running cluster, use `etcdctl member add`.',
	},
	member_cloned: {
		meaning: 'The data directory has run at the same time as another copy of the same member',
		remedy: `If the other copy is the right one, leave this one stopped. Otherwise, stop the other, move both data directories away, ${REPLACE}. Give \`member replace\` this member's \`--client-urls\`.`,
	},
	actor_died: { meaning: 'A thread exited unexpectedly', remedy: 'Restart the member, and report the failure.' },
	assertion: { meaning: 'An assertion failed', remedy: REPORT },
	unhandled: { meaning: 'An error was not handled', remedy: REPORT },
	stop_timed_out: { meaning: 'The member did not stop in time and was terminated', remedy: 'No data was lost. Report the failure.' },
	launcher_gone: { meaning: 'The launcher that started this process has exited', remedy: 'Restart the member.' },
};
