/** Runs the launcher again on the Node binary that was installed with quorate. This file must import only code that old Node versions can run. */

import { reasonOf } from '../base/reason.ts';
import { endProcess } from '../daemon/fatal-exit.ts';
import { launcherPath } from '../daemon/program-name.ts';
import { findNode } from '../runtime/process/pinned-node.ts';
import { bytesOfArguments } from './raw-arguments.ts';
import { reexec } from './reexec.ts';

const node = findNode();
if (!node.ok) {
	endProcess('bad_config', node.problem);
}
// The script in process.argv can be a process manager's wrapper, which has loaded the launcher.
const args = bytesOfArguments([...process.execArgv, launcherPath(), ...process.argv.slice(2)]);
reexec(node.path, args).catch((error: unknown) => endProcess('bad_config', `cannot start ${node.path}: ${reasonOf(error)}`));
