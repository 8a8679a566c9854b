/** Preloaded into the members of other checkouts, because 0.8.0 and earlier releases do not name their threads after their actors. */
const { writeFileSync } = require('node:fs');
const { isMainThread, workerData } = require('node:worker_threads');

if (!isMainThread && process.platform === 'linux') {
	// The kernel truncates thread names to 15 characters.
	const roles = workerData?.roles ?? ['background'];
	writeFileSync('/proc/thread-self/comm', roles.length > 3 ? 'actors' : roles.join('+'));
}
