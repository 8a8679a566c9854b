/**
 * An incoming peer connection that has passed verification. The member reads frames from it, and writes only responses to probes (probes.ts).
 * Memory use is bounded by the frame size limit. An invalid frame closes the connection.
 */
import type { Duplex } from 'node:stream';
import { crc32 } from '../../base/crc32.ts';
import { PeerFrameReader } from '../../protocol/peer-frame.ts';
import { isStorageProbe, probeResponse, STORAGE_PROBE_RESPONSE } from './probes.ts';

/** One check without a probe is normal, because the timers of the two members drift. */
const CHECKS_UNTIL_PROBE_IS_LATE = 2;

export interface PeerInboundEvents {
	/** Receives the bodies of complete frames in order, without probes. */
	frames(bodies: readonly Uint8Array[]): void;
	/** Called for each storage probe. Resolves to true once a write that began after the call is durable. */
	checkStorage(): Promise<boolean>;
	/** How long this member has lately waited for a CPU. */
	cpuWaitMs(): number;
	/** Called once. `fault` is null after a normal close. */
	closed(fault: string | null): void;
}

export class PeerInbound {
	readonly #socket: Duplex;
	readonly #events: PeerInboundEvents;
	readonly #reader = new PeerFrameReader(crc32);
	#silentChecks = 0;
	#checksWithoutProbe = 0;
	#isClosed = false;

	/** `head` holds the bytes that arrived with the upgrade request. */
	constructor(socket: Duplex, head: Uint8Array, events: PeerInboundEvents) {
		this.#socket = socket;
		this.#events = events;
		socket.on('error', () => {});
		if (head.length > 0) {
			socket.unshift(head);
		}
		socket.on('data', (chunk: Uint8Array) => this.#read(chunk));
		socket.on('end', () => this.#close(null));
		socket.on('close', () => this.#close(null));
	}

	/** Called once per probe interval. Closes the connection after more than `silentChecksMax` intervals without any data. */
	check(silentChecksMax: number): void {
		this.#silentChecks += 1;
		if (this.#silentChecks > silentChecksMax) {
			this.#close('timed out waiting for a probe');
		}
	}

	/**
	 * Called before each check. Responds if data arrives but the probes are still behind it, so that the sender can tell a slow link from a dead one.
	 * This is only for bulk connections: on a control connection, the sender relies on the number of responses (admission.ts).
	 */
	maybeReportProgress(): void {
		if (this.#silentChecks === 0 && this.#checksWithoutProbe >= CHECKS_UNTIL_PROBE_IS_LATE) {
			this.#respond(probeResponse(this.#events.cpuWaitMs()));
		}
		this.#checksWithoutProbe += 1;
	}

	destroy(): void {
		this.#close(null);
	}

	#read(chunk: Uint8Array): void {
		if (this.#isClosed) {
			return;
		}
		this.#silentChecks = 0;
		const result = this.#reader.push(chunk);
		if (!result.ok) {
			this.#close(result.fault);
			return;
		}
		const bodies = result.bodies.filter((body) => body.length > 0 && !isStorageProbe(body));
		if (bodies.length < result.bodies.length) {
			this.#respondToProbes(result.bodies);
		}
		if (bodies.length > 0) {
			this.#events.frames(bodies);
		}
	}

	#respondToProbes(bodies: readonly Uint8Array[]): void {
		if (bodies.some((body) => body.length === 0)) {
			this.#checksWithoutProbe = 0;
			this.#respond(probeResponse(this.#events.cpuWaitMs()));
		}
		if (bodies.some(isStorageProbe)) {
			void this.#events.checkStorage().then((isDurable) => isDurable && this.#respond(STORAGE_PROBE_RESPONSE));
		}
	}

	/** Responds only if the write buffer is empty, so that unread responses cannot pile up. */
	#respond(response: Uint8Array): void {
		if (this.#socket.writableLength === 0) {
			this.#socket.write(response);
		}
	}

	#close(fault: string | null): void {
		this.#socket.destroy();
		if (!this.#isClosed) {
			this.#isClosed = true;
			this.#events.closed(fault);
		}
	}
}
