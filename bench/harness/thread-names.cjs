/** Preloaded into a measured member: names each worker thread after its actors, so that /proc shows which of them used the CPU. */
const { writeFileSync } = require('node:fs');
const { isMainThread, workerData } = require('node:worker_threads');

if (!isMainThread && process.platform === 'linux') {
	// The kernel truncates thread names to 15 characters.
	const roles = workerData?.roles ?? ['background'];
	writeFileSync('/proc/thread-self/comm', roles.length > 3 ? 'actors' : roles.join('+'));
}
