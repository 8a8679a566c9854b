/**
 * Starts the daemon and the commands that share its entry point. If this Node is supported, this file imports main.ts. Otherwise it runs main.ts in a
 * child process, using the Node binary installed with quorate. This file must import only code that old Node versions can run.
 */
import { fileURLToPath } from 'node:url';
import { findNode, isNodeSupported } from '../runtime/process/pinned-node.ts';
import { endProcess } from './fatal-exit.ts';
import { reexec } from './reexec.ts';

if (isNodeSupported(process.versions.node)) {
	void import('./main.ts');
} else {
	const node = findNode();
	if (!node.ok) {
		endProcess('bad_config', node.problem);
	}
	const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
	const script = fileURLToPath(new URL(`./main.${extension}`, import.meta.url));
	reexec({ node: node.path, script, argv: process.argv.slice(2) });
}
