/** The `help`, `options` and `version` commands. They get the command tree from the context, to avoid a circular import. */

import { flagLines, helpOf } from '../../../base/arguments/help.ts';
import { parse } from '../../../base/arguments/parse-command.ts';
import { ETCD_API_VERSION, QUORATE_VERSION } from '../../../base/version.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { GLOBAL_FLAGS } from '../global-flags.ts';

export async function help({ args, out, root }: Context): Promise<void> {
	const parsed = parse(root, [...args, '--help']);
	if (parsed.kind === 'error' || parsed.args.length > 0) {
		throw new Failure(EXIT.error, `unknown help topic "${args.join(' ')}"`);
	}
	out.write(helpOf(parsed.path));
}

export async function options({ out }: Context): Promise<void> {
	out.write(`The following options can be passed to any command:\n\n${flagLines(GLOBAL_FLAGS)}\n`);
}

/** Prints the version of etcdctl or etcdutl that this tool is compatible with, and quorate's own version. */
export async function version({ out, root }: Context): Promise<void> {
	const [major, minor] = ETCD_API_VERSION.split('.');
	out.lines([
		`${root.name === 'etcdutl' ? root.name : 'etcdctl'} version: ${ETCD_API_VERSION}`,
		`API version: ${major}.${minor}`,
		`quorate version: ${QUORATE_VERSION}`,
	]);
}
