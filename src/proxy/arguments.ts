/** Parses the command lines of `quorate grpc-proxy` and `quorate gateway` into flag values, help text or a one-line error. */
import type { Command } from '../base/arguments/command-tree.ts';
import type { Flag } from '../base/arguments/flag.ts';
import type { FlagValues } from '../base/arguments/flag-values.ts';
import { flagLines } from '../base/arguments/help.ts';
import { parse } from '../base/arguments/parse-command.ts';

export type Arguments =
	| { readonly kind: 'help'; readonly text: string }
	| { readonly kind: 'error'; readonly line: string }
	| { readonly kind: 'start'; readonly flags: FlagValues };

export interface ProxyCommand {
	/** The subcommand, as typed after `quorate`. */
	readonly name: string;
	readonly about: string;
	readonly flags: readonly Flag[];
	/** Flags that are accepted but omitted from the help. */
	readonly inner: readonly Flag[];
	readonly refused: readonly (Flag & { readonly why: string })[];
}

/** `argv` holds the arguments after the subcommand. */
export function readArguments({ name, about, flags, inner, refused }: ProxyCommand, argv: readonly string[]): Arguments {
	const help = `${about}\n\nUsage:\n  quorate ${name} start [flags]\n\nFlags:\n${flagLines(flags)}\n`;
	const start: Command = { name: 'start', short: about, flags: [...flags, ...inner, ...refused], load: async () => async () => {} };
	const parsed = parse({ name, short: about, commands: [start] }, argv);
	const bad = (problem: string): Arguments => ({ kind: 'error', line: `quorate: ${name}: ${problem}: see quorate ${name} start --help` });
	if (parsed.kind === 'error') {
		return bad(parsed.problem);
	}
	const { args, kind, flags: values } = parsed;
	if (kind === 'help') {
		return { kind: 'help', text: help };
	}
	if (args.length > 0) {
		return bad(`unknown argument "${args[0]}"`);
	}
	const given = refused.find((flag) => values.isGiven(flag.name) && !['', '0', 'false'].includes(values.shown(flag.name)));
	return given === undefined ? { kind: 'start', flags: values } : bad(`--${given.name} is not supported: ${given.why}`);
}
