/**
 * The name under which quorate was called. Under the name of one of etcd's programs, it behaves as that program. The name is kept as the first
 * argument, so every bundle can read it and a re-exec passes it on. This file must also run on old Node versions.
 */
import { fileURLToPath } from 'node:url';

const ETCD_PROGRAMS = ['etcd', 'etcdctl', 'etcdutl'] as const;
/** The `quorate ctl` commands that have a short form, such as `quorate backup`. */
export const SHORT_NAMES: readonly (string | undefined)[] = ['backup', 'du', 'member', 'migrate', 'mirror', 'tenant'];

export type ProgramName = (typeof ETCD_PROGRAMS)[number] | 'quorate';

/** Rewrites process.argv to `node LAUNCHER NAME ARGS...` if the name comes from a link to the launcher, or from a path as the first argument. */
export function normalizeArguments(): void {
	const [, script = '', first = ''] = process.argv;
	const linked = programAt(script);
	if (linked !== 'quorate') {
		// Some commands start the script again with quorate's own arguments, so it must not have etcd's name.
		const launcher = fileURLToPath(new URL(`./launcher.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url));
		process.argv.splice(1, 1, launcher, linked);
		return;
	}
	// A flag can end like a program's path: --data-dir=/var/lib/etcd.
	const named = first.startsWith('-') ? 'quorate' : programAt(first);
	if (named !== 'quorate') {
		process.argv[2] = named;
	}
}

export function programName(): ProgramName {
	return ETCD_PROGRAMS.find((name) => name === process.argv[2]) ?? 'quorate';
}

/** Returns the arguments after the program's name. */
export function programArguments(): readonly string[] {
	return process.argv.slice(programName() === 'quorate' ? 2 : 3);
}

/** Under one of etcd's names, replaces `quorate` in a message's prefix and in the commands that a message or a help text recommends. */
export function withProgramName(text: string): string {
	const name = programName();
	if (name === 'quorate') {
		return text;
	}
	return text
		.replace(/^quorate: /, `${name}: `)
		.replace(/\bquorate (?=--help|grpc-proxy|gateway)/g, 'etcd ')
		.replace(/\bquorate ctl\b/g, 'etcdctl');
}

function programAt(path: string): ProgramName {
	const base = path.slice(path.lastIndexOf('/') + 1);
	return ETCD_PROGRAMS.find((name) => name === base) ?? 'quorate';
}
