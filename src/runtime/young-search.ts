/**
 * What a thread does about the garbage of large values (base/large-bytes.ts): V8 is to look through its young objects, which takes a fraction of a
 * millisecond, and to search the whole heap less often while that is small.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Collect = (options: { readonly type: 'minor' }) => void;

/** A heap of this size may come to four times as much, buffers included, before all of it is searched. By V8's own rule 10 MiB more are enough. */
const SMALL_HEAP_BYTES = 32 * 2 ** 20;
const SMALL_HEAP_GROWTH_PERCENT = 300;
/** More than comes and goes between two searches. */
const FREED_KEPT_BYTES = 32 * 2 ** 20;

/** isAlone: all actors are on this thread. Its word on the heap's growth holds for every thread of the process. */
export function makeYoungSearch(isAlone: boolean): () => void {
	let collect: Collect | null = null;
	let growthPercent = 0;
	return () => {
		if (collect === null) {
			collect = findCollect();
			keepFreedMemory();
		}
		collect({ type: 'minor' });
		const wanted = isAlone && getHeapStatistics().used_heap_size < SMALL_HEAP_BYTES ? SMALL_HEAP_GROWTH_PERCENT : 0;
		if (wanted !== growthPercent) {
			growthPercent = wanted;
			// 0: V8's own rule. It is asked anew after each search of the whole heap.
			setFlagsFromString(`--heap-growing-percent=${wanted}`);
		}
	};
}

/**
 * glibc gives back what is free at the end of its heap beyond twice the largest mapping that was freed so far, and so what each search has found. The next
 * values then need new pages. One mapping, which is never touched and goes with the first search, moves that mark.
 */
function keepFreedMemory(): void {
	Buffer.allocUnsafeSlow(FREED_KEPT_BYTES / 2);
}

/** V8 gives its collector to contexts that are made under a flag, and to no other way. Not at the start: most members never need it. */
function findCollect(): Collect {
	setFlagsFromString('--expose-gc');
	const found: unknown = runInNewContext('gc');
	setFlagsFromString('--no-expose-gc');
	return typeof found === 'function' ? (found as Collect) : () => {};
}
