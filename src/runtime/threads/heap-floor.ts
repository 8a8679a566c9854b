/**
 * Lets each thread's heap grow to a fixed size before its first full garbage collection. V8 otherwise keeps small heaps tight, and a thread that passes
 * large buffers on collects many times per second. This is the only place that sets a V8 flag.
 */
import { setFlagsFromString } from 'node:v8';
import { memoryBytes } from '../process-limits.ts';

const FLOOR_MEBIBYTES = 64;
/** With less memory, the garbage of all threads would take too much of it. */
const PLENTY_BYTES = 2 * 2 ** 30;
/** With less memory, even V8's default leaves too much garbage, so the actor threads collect it earlier (../garbage.ts). */
const SCARCE_BYTES = 2 ** 29;

/** Flags are process-wide and are part of the code cache's key, so this must be called before any thread starts and any cache is enabled. */
export function setHeapFloor(): void {
	if (memoryBytes() >= PLENTY_BYTES) {
		setFlagsFromString(`--initial-old-space-size=${FLOOR_MEBIBYTES}`);
	} else if (memoryBytes() < SCARCE_BYTES) {
		setFlagsFromString('--expose-gc');
	}
}
