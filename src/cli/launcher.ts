#!/usr/bin/env node
import { expandHelpAndVersion, isCtlCommand, normalizeArguments } from '../daemon/program-name.ts';
import { ignoreSignals } from '../runtime/process/ignored-signals.ts';
import { NODE_MAJOR } from '../runtime/process/node-major.ts';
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
const nodeMajor = Number.parseInt(process.versions.node, 10);
if (nodeMajor < NODE_MAJOR) {
	void import('./launch.ts');
} else if (isCtlCommand(process.argv.slice(2))) {
	enableCompileCache('ctl');
	void import('./ctl.ts');
} else {
	if (nodeMajor > NODE_MAJOR) {
		process.stderr.write(`quorate: warning: Node ${process.versions.node} is untested. Use Node ${NODE_MAJOR}\n`);
	}
	void import('./main.ts');
}
