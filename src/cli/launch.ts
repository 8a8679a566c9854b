/**
 * Starts the daemon and the commands that share its entry point. If this Node can run them, this file imports main.ts. Otherwise it runs main.ts in a
 * child process, using the Node binary installed with quorate. This file must import only code that old Node versions can run.
 */
import { findCapableNode } from '../runtime/process/pinned-node.ts';
import { MAIN_SCRIPT } from './child.ts';
import { endProcess } from './fatal-exit.ts';
import { hidePasswords } from './process-title.ts';
import { reexec } from './reexec.ts';

const node = findCapableNode();
if (!node.ok) {
	endProcess('bad_config', node.problem);
}
if (node.path === process.execPath) {
	void import('./main.ts');
} else {
	hidePasswords();
	reexec({ node: node.path, script: MAIN_SCRIPT, argv: process.argv.slice(2) });
}
