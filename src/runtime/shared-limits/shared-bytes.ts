/** Counts the bytes of large responses over all threads of the process, so that any API worker can use the whole budget for them. */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

const NAME = 'quorate response bytes';

/** Returns the counter. Threads inherit it, so the main thread must call this function before it starts them. */
export function sharedCounter(): BigInt64Array {
	const buffer = (getEnvironmentData(NAME) as SharedArrayBuffer | undefined) ?? new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT);
	setEnvironmentData(NAME, buffer);
	return new BigInt64Array(buffer);
}

/** Returns a ChangeResponseBytes (protocol/interfaces/response-load.ts). */
export function limitSharedBytes(bytesMax: number, counter: BigInt64Array = sharedCounter()): (bytes: number) => boolean {
	return (bytes) => Number(Atomics.add(counter, 0, BigInt(bytes))) + bytes <= bytesMax;
}
