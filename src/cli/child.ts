/** Spawns a Node process that exits when this one does. This file must also run on old Node versions. */
import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { LAUNCHER_FD, LAUNCHER_VARIABLE } from '../runtime/process/launcher-pipe.ts';

export interface ChildOptions {
	/** Path of the Node binary. */
	readonly node: string;
	readonly script: string;
	readonly argv: readonly string[];
	readonly output: 'inherit' | 'pipe';
}

/**
 * The child gets its own process group, so that it receives Ctrl-C only once, forwarded by its parent. It inherits this process's Node options, such
 * as the tsx loader.
 */
export function startChild(options: ChildOptions): ChildProcess {
	const stdio: StdioOptions = [options.output === 'pipe' ? 'ignore' : 'inherit', options.output, options.output, 'pipe'];
	return spawn(options.node, [...process.execArgv, options.script, ...options.argv], {
		stdio,
		detached: true,
		env: { ...process.env, [LAUNCHER_VARIABLE]: String(LAUNCHER_FD) },
	});
}
