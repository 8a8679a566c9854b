/**
 * Keeps what V8 has optimised. Some seconds into each pause V8 shrinks the heap, and forgets the shapes of requests, since none is alive. With them
 * goes the code of a request's whole way, and the next ten thousand take up to twice as long. That is worth it only where much memory may come back.
 *
 * The flags hold for the whole process. They are set behind the start: what was compiled under other flags is refused, Node's own modules too.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** The best compiler comes sooner, and shapes outlive searches of the heap; and as V8 has it. */
const WARM = '--invocation-count-for-turbofan=1000 --retain-maps-for-n-gc=1000';
const COLD = '--invocation-count-for-turbofan=10000 --retain-maps-for-n-gc=2';
const KEEP_HEAPS = '--memory-reducer-gc-count=0';
const SHRINK_HEAPS = '--memory-reducer-gc-count=2';
/** Invariant: the count is not lowered once a heap may have begun to shrink, which is after 8 s. V8 would end the process. To raise it is safe. */
const KEEP_UNTIL_SECONDS = 6;
/** Node 24's. Of another V8 nothing of this is known. */
const KNOWN_V8 = '13.6.';

const LOOK_MILLISECONDS = 2_000;
/** Of a thread's heap. A thousand busy clients take less. */
const LARGE_BYTES = 128 * 2 ** 20;

/** Once, on the main thread. */
export function keepCodeWarm(): void {
	setFlags(warmFlags(process.uptime()));
}

export function warmFlags(uptimeSeconds: number): string {
	return uptimeSeconds < KEEP_UNTIL_SECONDS ? `${WARM} ${KEEP_HEAPS}` : WARM;
}

/** Once this thread's heap is large, heaps shrink again, for good. Gives back how to end it: the flags are then those of a start, for compiled-files.ts. */
export function watchHeap(): () => void {
	const timer = setInterval(() => {
		if (getHeapStatistics().total_heap_size > LARGE_BYTES) {
			setFlags(SHRINK_HEAPS);
		}
	}, LOOK_MILLISECONDS).unref();
	return () => {
		clearInterval(timer);
		setFlags(`${COLD} ${SHRINK_HEAPS}`);
	};
}

function setFlags(flags: string): void {
	if (process.versions.v8.startsWith(KNOWN_V8)) {
		setFlagsFromString(flags);
	}
}
