/** The definition of a command and its subcommands. */
import type { Flag } from './flag.ts';

/** Section titles in the help. The group `quorate` holds the commands that etcdctl lacks. */
export const GROUPS = {
	kv: 'Key-value commands',
	maintenance: 'Cluster maintenance commands',
	concurrency: 'Concurrency commands',
	authentication: 'Authentication commands',
	utility: 'Utility commands',
	quorate: 'Additional commands (not in etcdctl)',
} as const;
export type Group = keyof typeof GROUPS;

/** `Load` is the type of the function that loads a command's implementation, which parsing and help do not depend on. */
export interface Command<Load = unknown> {
	readonly name: string;
	/** The argument synopsis that follows the name in the help. */
	readonly usage?: string;
	readonly short: string;
	/** Replaces `short` in the command's own help. */
	readonly long?: string;
	readonly examples?: string;
	/** Set on top-level commands only. */
	readonly group?: Group;
	/** Set if an abbreviation of the name would make an abbreviation of an older command ambiguous. */
	readonly needsFullName?: boolean;
	readonly flags?: readonly Flag[];
	/** Flags that subcommands inherit, like cobra's persistent flags. */
	readonly sharedFlags?: readonly Flag[];
	/** Set on a root whose `options` command lists the shared flags. The help of each command then omits them. */
	readonly hidesSharedFlags?: boolean;
	readonly commands?: readonly Command<Load>[];
	/** Absent if the command only groups subcommands. */
	readonly load?: Load;
}
