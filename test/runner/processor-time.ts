/** Preloaded into each test process (run-files.ts). On exit, it prints the CPU time used by the process and all its children. */
import { existsSync, readFileSync, writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

/** Exists on Linux only. On other systems nothing is printed. */
const STAT_FILE = '/proc/self/stat';
const TICKS_PER_SECOND = 100;

// A forked child inherits the preload, but must not print its own time.
if (isMainThread && process.env['SAY_PROCESSOR_TIME'] === '1' && existsSync(STAT_FILE)) {
	delete process.env['SAY_PROCESSOR_TIME'];
	process.on('exit', () => writeSync(1, `processor: ${ticksSoFar() / TICKS_PER_SECOND}\n`));
}

/** Adds up utime, stime, cutime and cstime. They are fields 12 to 15 after the command name, which may contain spaces. */
function ticksSoFar(): number {
	const text = readFileSync(STAT_FILE, 'utf8');
	const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
	return fields.slice(11, 15).reduce((total, each) => total + Number(each), 0);
}
