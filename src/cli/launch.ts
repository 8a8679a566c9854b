/**
 * Starts the daemon and the commands that share its entry point. If this Node is supported, this file imports main.ts. Otherwise it runs main.ts on
 * the Node binary installed with quorate. This file must import only code that old Node versions can run.
 */

import { reasonOf } from '../base/reason.ts';
import { endProcess, writeLine } from '../daemon/fatal-exit.ts';
import { findNode, isNodeSupported, TESTED_MAJORS } from '../runtime/process/pinned-node.ts';
import { MAIN_SCRIPT } from './child.ts';
import { reexec } from './reexec.ts';

if (isNodeSupported(process.versions.node)) {
	if (!TESTED_MAJORS.includes(Number.parseInt(process.versions.node, 10))) {
		writeLine(`quorate: warning: Node ${process.versions.node} is untested. Use one of these major versions: ${TESTED_MAJORS.join(', ')}`);
	}
	void import('./main.ts');
} else {
	const node = findNode();
	if (!node.ok) {
		endProcess('bad_config', node.problem);
	}
	reexec({ node: node.path, script: MAIN_SCRIPT, argv: process.argv.slice(2) }).catch((error: unknown) =>
		endProcess('bad_config', `cannot start ${node.path}: ${reasonOf(error)}`),
	);
}
