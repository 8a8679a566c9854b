#!/usr/bin/env node
/**
 * The entry point of the `quorate` command and of `npm start`. `quorate ctl` must start quickly, so it loads none of the daemon's code. This file
 * must import only code that old Node versions can run.
 */

import { writeSync } from 'node:fs';
import { orNull } from '../base/reason.ts';
import { ignoreSignals } from '../runtime/process/ignored-signals.ts';
import { isNodeTooNew, untestedNodeWarning } from '../runtime/process/pinned-node.ts';
import { enableCompileCache } from './compile-cache.ts';
import { expandHelpAndVersion, isCtlCommand, normalizeArguments } from './program-name.ts';
import { replaceNode } from './replace-node.ts';

ignoreSignals();
const whyUntested = isNodeTooNew(process.versions.node) ? replaceNode() : null;
normalizeArguments();
expandHelpAndVersion();
if (isCtlCommand(process.argv.slice(2))) {
	enableCompileCache('ctl');
	void import('./ctl.ts');
} else {
	if (whyUntested !== null) {
		orNull(() => writeSync(2, `quorate: warning: ${untestedNodeWarning(whyUntested)}\n`));
	}
	void import('./launch.ts');
}
