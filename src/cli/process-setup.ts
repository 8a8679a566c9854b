/** Sets up a server process to exit with the proper code on an unhandled error, or when its launcher (the parent process, if any) dies. */

import { endSoon, writeLine } from '../daemon/fatal-exit.ts';
import { toFailure } from '../runtime/failure.ts';
import { boundNaturalExit } from '../runtime/process/exit.ts';
import { type LauncherPipe, watchLauncher } from '../runtime/process/launcher-pipe.ts';

/** Returns null if the process has no launcher. */
export function setUpProcess(): LauncherPipe | null {
	boundNaturalExit();
	process.on('uncaughtException', exitOnFailure);
	process.on('unhandledRejection', exitOnFailure);
	return watchLauncher(process.env, () => endSoon('launcher_gone', 'the launcher that started this process has exited'));
}

function exitOnFailure(error: unknown): void {
	const { reason, message, stack } = toFailure(error);
	if (reason === 'unhandled' || reason === 'assertion') {
		writeLine(stack);
	}
	endSoon(reason, message);
}
