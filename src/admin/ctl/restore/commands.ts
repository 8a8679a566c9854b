/** The command table for `restore`, which brings back earlier values of keys in a running cluster. */
import { TARGET_FLAGS } from '../backup/flags.ts';
import type { Command } from '../command.ts';

export const RESTORE_COMMAND: Command = {
	name: 'restore',
	group: 'quorate',
	usage: '[--prefix] <key> (--at <time or age> | --at-revision <revision>) [options]',
	short: 'Brings back deleted or overwritten keys while the cluster runs',
	long: `Brings back deleted or overwritten keys while the cluster runs. It shows a plan, and asks before it writes.
By default, it only recreates missing keys. Choose a time or revision BEFORE the mistake, which quorate ctl tail shows.

The old values come from the store's history, or else from the backup target. Times and compacted revisions need the
target, and therefore root or the --backup-* flags. v2 keys are not restored. To restore a whole cluster, use quorate import.`,
	examples: `quorate restore --prefix /app/cfg/ --at 10m
quorate restore /app/cfg/limits --at 2027-01-08T03:00:04Z --overwrite`,
	flags: [
		{ name: 'all', type: 'bool', help: 'list every key of the plan, instead of the first 20 of each kind' },
		{ name: 'at', type: 'string', help: 'the time of the wanted state, with a time zone, or its age, such as 10m or 2h' },
		{ name: 'at-revision', type: 'string', help: 'the revision of the wanted state' },
		{ name: 'delete', type: 'bool', help: 'also delete the keys that have been created since' },
		{ name: 'dry-run', type: 'bool', help: 'show the plan, and write nothing' },
		{ name: 'keep-missing', type: 'bool', help: 'do not recreate the keys that have been deleted since' },
		{ name: 'max-txn-ops', type: 'uint', default: '128', range: [2, 100_000], help: "the members' --max-txn-ops, if it is lower" },
		{
			name: 'only-revisions',
			type: 'strings',
			help: 'touch only the keys that were last changed in these revisions, such as 120-125,130, and missing keys that did not exist at the last of them',
		},
		{ name: 'overwrite', type: 'bool', help: 'also restore the keys that have been changed since' },
		{ name: 'prefix', type: 'bool', help: 'restore all keys that begin with the argument' },
		{ name: 'yes', short: 'y', type: 'bool', help: 'write without asking' },
		...TARGET_FLAGS,
	],
	load: async () => (await import('./command.ts')).restore,
};
