/** Exits from the main thread after a fatal error: writes one line to standard error synchronously, and exits with the documented code. */

import { EXIT_CODES, type FatalReason } from '../base/exit-codes.ts';
import { writeFatal } from '../runtime/logging/non-blocking.ts';
import { exitWith } from '../runtime/process/exit.ts';
import { withProgramName } from './program-name.ts';

let threadStopper: ((exitCode: number) => void) | null = null;

/** Registers the function that stops the actor threads before an exit. Otherwise the Raft thread could keep leading after the store has failed. */
export function setThreadStopper(stopper: (exitCode: number) => void): void {
	threadStopper = stopper;
}

/** Like `endProcess`, for a process that may have threads. The call returns, and the process exits within a second. */
export function endSoon(reason: FatalReason, message: string): void {
	if (threadStopper === null) {
		endProcess(reason, message);
	}
	writeLine(`quorate: ${message}`);
	threadStopper(EXIT_CODES[reason]);
}

/** Writes synchronously, because process.stderr is asynchronous on pipes and would lose the line. */
export function endProcess(reason: FatalReason, message: string): never {
	endWithCode(EXIT_CODES[reason], `quorate: ${message}`);
}

export function endWithCode(exitCode: number, line: string): never {
	writeLine(line);
	exitWith(exitCode);
}

/** Ends a command that has nothing to run: prints the help or the version, or exits with a usage error. */
export function printOrExit(parsed: { readonly text: string } | { readonly exitCode: number; readonly line: string }): void {
	if ('line' in parsed) {
		endWithCode(parsed.exitCode, parsed.line);
	}
	process.stdout.write(parsed.text);
}

export function writeLine(line: string): void {
	writeFatal(`${withProgramName(line)}\n`);
}
