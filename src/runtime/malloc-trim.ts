/**
 * Periodically returns freed memory to the OS with malloc_trim. Without trimming, each thread's glibc arena stays at its peak size, because a single
 * live buffer at the top of the arena keeps it from shrinking. Trimming runs on the main thread and changes no allocator settings.
 */

import { loadLibc } from '../storage/fs/libc.ts';
import { memoryBytes } from './process-limits.ts';

/** Trimming is not free: released pages fault again when reused, and a thread cannot allocate while its arena is being trimmed. */
const TRIM_MILLISECONDS = 1_000;
const SCARCE_BYTES = 2 ** 30;

/** `threads` is the number of actor threads. A single thread soon reuses what it retains, so it is trimmed only if memory is scarce. */
export function trimMallocRegularly(threads: number): void {
	if (threads === 1 && memoryBytes() >= SCARCE_BYTES) {
		return;
	}
	const begin = async (): Promise<void> => {
		const trim = (await loadLibc()).declare<(pad: number) => number>('int malloc_trim(size_t)');
		setInterval(() => trim(0), TRIM_MILLISECONDS).unref();
	};
	// The first trim is delayed to keep startup fast. If the C library lacks malloc_trim, the error is ignored.
	setTimeout(() => begin().catch(() => null), TRIM_MILLISECONDS).unref();
}
