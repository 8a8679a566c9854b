#!/usr/bin/env node
import { expandHelpAndVersion, isCtlCommand, normalizeArguments } from '../daemon/program-name.ts';
import { ignoreSignals } from '../runtime/process/ignored-signals.ts';
/**
 * The entry point of the `quorate` command and of `npm start`. `quorate ctl` must start quickly, so it loads none of the daemon's code. This file
 * must import only code that old Node versions can run.
 */
import { enableCompileCache } from './compile-cache.ts';
import { failUnlessFinished } from './unfinished.ts';

ignoreSignals();
failUnlessFinished();
normalizeArguments();
expandHelpAndVersion();
if (isCtlCommand(process.argv.slice(2))) {
	enableCompileCache('ctl');
	void import('./ctl.ts');
} else {
	void import('./launch.ts');
}
