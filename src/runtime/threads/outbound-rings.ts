/** The outgoing ring buffers of one thread. Messages accumulate until `publish` writes them in batches (frames). */
import { encodeFrame } from '../../protocol/frame.ts';
import { splitIntoFrames } from '../../protocol/frame-splitting.ts';
import type { AnyMessage } from '../../protocol/routes.ts';
import { wakesReceiver } from '../../protocol/wake-ups.ts';
import type { Channel } from './channel.ts';
import { Doorbell } from './doorbell.ts';
import { RingWriter } from './frame-ring.ts';

export interface Outbound {
	readonly ring: RingWriter;
	readonly doorbell: Doorbell;
	pending: AnyMessage[];
	isWaking: boolean;
}

export function openOutbound({ outgoing, port, remoteDoorbell }: Channel): Outbound {
	return { ring: new RingWriter(outgoing, port), doorbell: new Doorbell(remoteDoorbell), pending: [], isWaking: false };
}

export class OutboundRings {
	#dirty: Outbound[] = [];

	get hasPending(): boolean {
		return this.#dirty.length > 0;
	}

	post(outbound: Outbound, message: AnyMessage): void {
		if (outbound.pending.length === 0) {
			this.#dirty.push(outbound);
		}
		outbound.pending.push(message);
		outbound.isWaking ||= wakesReceiver(message);
	}

	/** Writes the frames that need not wake their receivers first, then the rest. Wakes the receivers only after that (protocol/wake-ups.ts). */
	publish(): void {
		const dirty = this.#dirty;
		if (dirty.length === 0) {
			return;
		}
		this.#dirty = [];
		for (const outbound of dirty) {
			if (!outbound.isWaking) {
				write(outbound);
			}
		}
		for (const outbound of dirty) {
			if (outbound.pending.length > 0) {
				write(outbound);
			}
		}
		for (const outbound of dirty) {
			outbound.doorbell.ring(outbound.isWaking);
			outbound.isWaking = false;
		}
	}
}

function write(outbound: Outbound): void {
	for (const messages of splitIntoFrames(outbound.pending)) {
		outbound.isWaking = outbound.ring.write(encodeFrame(messages), outbound.isWaking);
	}
	outbound.pending = [];
}
