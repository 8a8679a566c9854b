/**
 * Types and argument checks for the commands of `quorate ctl`. A command is an entry in the command tree (commands.ts), plus a function that is loaded
 * on demand.
 */

import type { Command as CommandOf } from '../../base/arguments/command-tree.ts';
import { EXIT, Failure } from '../../base/arguments/failure.ts';
import type { FlagValues } from '../../base/arguments/flag-values.ts';
import type { Input } from './input.ts';
import type { Output } from './output.ts';
import type { Session } from './session.ts';

export type { Flag, FlagType } from '../../base/arguments/flag.ts';
export { EXIT, Failure };

export type Command = CommandOf<() => Promise<Run>>;
export type Run = (context: Context) => Promise<void>;

export interface Context {
	/** Positional arguments, without the command's name. */
	readonly args: readonly string[];
	/** The number of arguments before `--`, or null if there is no `--`. */
	readonly argsBeforeDashes: number | null;
	/** The command's own flags and the global ones. */
	readonly flags: FlagValues;
	/** The root of the command tree, for commands such as `help`. */
	readonly root: Command;
	readonly env: Readonly<Record<string, string | undefined>>;
	readonly input: Input;
	readonly out: Output;
	/** Writes a line to standard error. */
	readonly warn: (line: string) => void;
	/** The session with the cluster that the flags select. It connects on first use. */
	readonly session: Session;
}

/** `usage` is the error message. It differs between commands, as in etcdctl. */
export function noArguments({ args }: Context, usage: string): void {
	if (args.length > 0) {
		throw new Failure(EXIT.badArguments, usage);
	}
}

export function onlyArgument({ args }: Context, usage: string): string {
	const [only] = args;
	if (only === undefined || args.length > 1) {
		throw new Failure(EXIT.badArguments, usage);
	}
	return only;
}
