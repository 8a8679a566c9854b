/**
 * The probes that a member sends on its outgoing connections, and their responses. A *probe* is an empty frame, which checks liveness and measures
 * the RTT. A *storage probe* gets its response only after the receiver has made a durable write. It is sent only to detect a clone (admission.ts).
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import { encodePeerFrame } from '../../protocol/peer-frame.ts';

/** No Raft message or placement report starts with this byte, and neither does the response to an ordinary probe. */
const STORAGE_MARKER = 0xff;

export const PROBE = encodePeerFrame(EMPTY_BYTES, crc32);
export const PROBE_RESPONSE = PROBE;
export const STORAGE_PROBE = encodePeerFrame(Uint8Array.of(STORAGE_MARKER), crc32);
/** All responses have the same length, and differ in their first byte. */
export const STORAGE_PROBE_RESPONSE = new Uint8Array(PROBE_RESPONSE.length).fill(STORAGE_MARKER);

export function isStorageProbe(body: Uint8Array): boolean {
	return body.length === 1 && body[0] === STORAGE_MARKER;
}

export class ProbeResponseReader {
	/** The rest of a response whose first byte has been counted. */
	#skippedBytes = 0;

	/** Counts the responses that begin in the chunk. */
	push(chunk: Uint8Array): { readonly probes: number; readonly storageProbes: number } {
		const counts = { probes: 0, storageProbes: 0 };
		let at = this.#skippedBytes;
		for (; at < chunk.length; at += PROBE_RESPONSE.length) {
			counts[chunk[at] === STORAGE_MARKER ? 'storageProbes' : 'probes'] += 1;
		}
		this.#skippedBytes = at - chunk.length;
		return counts;
	}
}
