/**
 * Sizes and starts libuv's thread pool, which all actors share for fsyncs, file reads and DNS lookups. libuv starts the whole pool on first use, and
 * aborts the process without a message if a thread cannot be started.
 */
import { access } from 'node:fs';
import { endProcess } from '../daemon/fatal-exit.ts';
import { threadHeadroom } from '../runtime/process-limits.ts';

const SIZE_VARIABLE = 'UV_THREADPOOL_SIZE';
const THREADS_MAX = 16;
/** libuv's own default. */
const THREADS_MIN = 4;
/** Under a thread limit, the pool leaves this many threads for the six actors and the three kinds of offloaded jobs. */
const OTHER_THREADS = 9;

/** Must be called before anything uses the pool. */
export function startLibuvPool(): void {
	const headroom = threadHeadroom();
	const affordable = headroom === null ? THREADS_MAX : headroom.free - OTHER_THREADS;
	process.env[SIZE_VARIABLE] ??= String(Math.max(THREADS_MIN, Math.min(affordable, THREADS_MAX)));
	const threads = Number(process.env[SIZE_VARIABLE]);
	if (headroom !== null && headroom.free < threads) {
		endProcess('bad_config', `cannot start ${threads} threads for file I/O: ${headroom.limit}, which leaves ${headroom.free}; raise the limit`);
	}
	// Use the pool now, because the threads may no longer be available when a request first needs it.
	access(process.execPath, () => {});
}
