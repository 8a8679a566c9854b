/** Preloaded into a measured member: names each worker thread after its entry file, so that /proc shows which actor used the CPU. */
const { writeFileSync } = require('node:fs');
const { isMainThread } = require('node:worker_threads');

function nameThread(triesLeft) {
	const name = Object.keys(require.cache)
		.map((path) => /([a-z]+)\.worker\.js$/.exec(path)?.[1])
		.find((each) => each !== undefined);
	if (name !== undefined) {
		writeFileSync('/proc/thread-self/comm', name);
	} else if (triesLeft > 0) {
		setTimeout(nameThread, 200, triesLeft - 1).unref();
	}
}

if (!isMainThread && process.platform === 'linux') {
	nameThread(25);
}
