/**
 * The child process that checks a member's data. `probe DIRECTORY bounded|whole COPY` runs at startup after an unclean shutdown (store/probe.ts).
 * `scan DIRECTORY` runs alongside a running member (store/integrity-scan.ts). The process prints its progress and its result as JSON lines. Finally
 * it kills itself, because Node may hang during a normal exit (docs/internals/platform.md).
 */
import { writeSync } from 'node:fs';
import { assert } from '../base/assert.ts';
import { toFailure } from '../runtime/failure.ts';
import { collectRegularly } from '../runtime/garbage.ts';
import { ignoreSignals } from '../runtime/process/ignored-signals.ts';
import { scanStore } from '../storage/store/integrity-scan.ts';
import { probeLog, probeStore } from '../storage/store/probe.ts';

const STANDARD_OUTPUT = 1;

function report(line: object): void {
	writeSync(STANDARD_OUTPUT, `${JSON.stringify(line)}\n`);
}

function killSelf(): void {
	process.kill(process.pid, 'SIGKILL');
}

async function main([task, directory, extent, copyTo]: readonly string[]): Promise<void> {
	assert(directory !== undefined, 'missing data directory argument');
	// Exit when the parent does, instead of running on as an orphan.
	process.stdin.on('end', killSelf).resume();
	try {
		if (task === 'probe') {
			assert(copyTo !== undefined, 'missing destination argument for the copy');
			report({ at: 'log' });
			probeLog(directory);
			report({ at: 'store' });
			probeStore(directory, { isWhole: extent === 'whole', copyTo });
		} else {
			collectRegularly();
			await scanStore(directory, report);
		}
		report({ ended: true });
	} catch (error) {
		const { reason, message } = toFailure(error);
		report({ reason, message });
	}
	killSelf();
}

ignoreSignals();
void main(process.argv.slice(2));
