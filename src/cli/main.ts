/**
 * Enables the compile caches, then starts the daemon (daemon.ts), a proxy (proxy.ts) or etcdutl. launcher.ts has already checked the Node version. All
 * other modules are imported dynamically, because a module loaded before the caches are enabled is recompiled at every startup.
 */

import { PROXY_NAMES, programArguments, programName } from '../daemon/program-name.ts';
import { ignoreSignals } from '../runtime/process/ignored-signals.ts';
import { ignoreTlsVariable } from '../runtime/process/tls-variable.ts';
import { setHeapFloor } from '../runtime/threads/heap-floor.ts';
import { COMPILE_CACHE, enableCompileCache } from './compile-cache.ts';
import { startLibuvPool } from './libuv-pool.ts';
import { hidePasswords } from './process-title.ts';
import { failUnlessFinished } from './unfinished.ts';

ignoreSignals();
failUnlessFinished();
startLibuvPool();
hidePasswords();
// This command uses no TLS, and passes its environment on to the user's program.
if (programArguments()[0] !== 'test-cluster') {
	ignoreTlsVariable();
}

/** The proxies have their own entry point, so that they do not load the member's code. */
const isProxy = PROXY_NAMES.includes(programArguments()[0] ?? '');
if (!isProxy) {
	setHeapFloor();
}

const cacheDirectory = enableCompileCache('daemon');
if (cacheDirectory !== null) {
	// Threads started from now on use the cache, and write to it when they exit.
	process.env[COMPILE_CACHE] = cacheDirectory;
}

async function start(): Promise<void> {
	if (programName() === 'etcdutl') {
		await import('./etcdutl/main.ts');
		return;
	}
	if (isProxy) {
		await import('./proxy.ts');
		return;
	}
	const { useCodeCache } = await import('../runtime/compiled-files.ts');
	useCodeCache('main');
	await import('./daemon.ts');
}

void start();
