/**
 * The probes that a member sends on its outgoing connections, and their responses. A *probe* is an empty frame, which checks liveness and measures
 * the RTT. A *storage probe* gets its response only after the receiver has made a durable write. It is sent only to detect a clone (admission.ts).
 *
 * The response to a probe also tells whether its sender is starved of CPU, because such a member may not complete any request or new connection.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import { encodePeerFrame } from '../../protocol/peer-frame.ts';

/** No Raft message or placement report starts with this byte, and neither does the response to an ordinary probe. */
const STORAGE_MARKER = 0xff;
/** The first byte of a probe's response is the sender's mean wait for a CPU in this unit. */
const CPU_WAIT_UNIT_MILLISECONDS = 10;
/** A shorter wait is sent as 0. It also occurs on a machine that is merely busy, and is too short to end connections. */
const CPU_WAIT_MILLISECONDS_MIN = 40;

export const PROBE = encodePeerFrame(EMPTY_BYTES, crc32);
export const STORAGE_PROBE = encodePeerFrame(Uint8Array.of(STORAGE_MARKER), crc32);
/** All responses have the same length, and differ in their first byte. */
export const STORAGE_PROBE_RESPONSE = new Uint8Array(PROBE.length).fill(STORAGE_MARKER);

export function probeResponse(cpuWaitMs: number): Uint8Array {
	const response = Uint8Array.from(PROBE);
	if (cpuWaitMs >= CPU_WAIT_MILLISECONDS_MIN) {
		response[0] = Math.min(Math.round(cpuWaitMs / CPU_WAIT_UNIT_MILLISECONDS), STORAGE_MARKER - 1);
	}
	return response;
}

export function isStorageProbe(body: Uint8Array): boolean {
	return body.length === 1 && body[0] === STORAGE_MARKER;
}

export class ProbeResponseReader {
	/** From the latest response to a probe. 0 unless the peer is starved. */
	cpuWaitMs = 0;
	/** The rest of a response whose first byte has been counted. */
	#skippedBytes = 0;

	/** Counts the responses that begin in the chunk. */
	push(chunk: Uint8Array): { readonly probes: number; readonly storageProbes: number } {
		const counts = { probes: 0, storageProbes: 0 };
		let at = this.#skippedBytes;
		for (; at < chunk.length; at += PROBE.length) {
			const first = chunk[at] ?? 0;
			if (first === STORAGE_MARKER) {
				counts.storageProbes += 1;
			} else {
				counts.probes += 1;
				this.cpuWaitMs = first * CPU_WAIT_UNIT_MILLISECONDS;
			}
		}
		this.#skippedBytes = at - chunk.length;
		return counts;
	}
}
