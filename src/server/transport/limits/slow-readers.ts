/**
 * Disconnects slow readers when a server's unsent responses exceed a total limit. Per-connection limits are not enough, because many connections
 * could still exhaust memory. Only connections that read very slowly are closed, starting with the largest backlog. Below the total limit a client
 * may stop reading for hours, as in etcd: its output may be piped to a pager, or it may be paused in a debugger.
 */
import type { Socket } from 'node:net';
import { networkOf } from '../../../base/address-network.ts';
import { AddressBuckets } from '../../../base/leaky-bucket.ts';
import {
	SLOW_READER_BYTES_MIN,
	SLOW_READER_BYTES_PER_SECOND,
	STALLED_BYTES_PER_SECOND,
	STALLED_MILLISECONDS,
	STALLS_FORGIVEN_PER_SECOND,
	STALLS_FREE,
	UNSENT_BYTES_MAX,
} from '../../../base/limits.ts';

export interface Reader {
	readonly socket: Socket;
	/** Response bytes that are buffered for the client. */
	readonly unsent: number;
	/** True if other requests from the same address are waiting for the client to read this connection's responses. */
	readonly isBlockingOthers: boolean;
}

/** The last sample of a connection with unsent bytes. */
interface Sample {
	at: number;
	taken: number;
	/** The time since which the client's read rate has stayed below STALLED_BYTES_PER_SECOND. */
	stalledSince: number;
	/** True if the connection has a large backlog and read very little between the last two checks. */
	isSlow: boolean;
}

const CHECK_MILLISECONDS = 250;
/** The stall timeout grows to at most this multiple of STALLED_MILLISECONDS. */
const TIMEOUT_FACTOR_MAX = 5;

export class SlowReaders {
	readonly #unsentMax: number;
	readonly #samples = new WeakMap<Socket, Sample>();
	readonly #stalls = new AddressBuckets({ max: STALLS_FREE + TIMEOUT_FACTOR_MAX, perSecond: STALLS_FORGIVEN_PER_SECOND });
	#checkedAt = Number.NEGATIVE_INFINITY;

	constructor(unsentMax = UNSENT_BYTES_MAX) {
		this.#unsentMax = unsentMax;
	}

	check(now: number, readers: Iterable<Reader>): void {
		if (now - this.#checkedAt < CHECK_MILLISECONDS) {
			return;
		}
		this.#checkedAt = now;
		const slow: { readonly socket: Socket; readonly unsent: number }[] = [];
		let total = 0;
		for (const reader of readers) {
			const { socket, unsent, isBlockingOthers } = reader;
			if (unsent === 0) {
				this.#samples.delete(socket);
				continue;
			}
			total += unsent;
			const sample = this.#sample(reader, now);
			if (isBlockingOthers && this.#isTimedOut(socket, sample, now)) {
				socket.destroy();
				total -= unsent;
			} else if (sample.isSlow) {
				slow.push({ socket, unsent });
			}
		}
		for (const { socket, unsent } of slow.sort((a, b) => b.unsent - a.unsent)) {
			if (total > this.#unsentMax) {
				socket.destroy();
				total -= unsent;
			}
		}
	}

	/** The timeout grows if the address has had many recent stalls. This slows down clients that keep requesting responses and never read them. */
	#isTimedOut({ remoteAddress = '' }: Socket, { stalledSince }: Sample, now: number): boolean {
		const network = networkOf(remoteAddress);
		const factor = Math.max(1, Math.ceil(this.#stalls.at(network, now) - STALLS_FREE));
		if (now - stalledSince < factor * STALLED_MILLISECONDS) {
			return false;
		}
		this.#stalls.add(network, 1, now);
		return true;
	}

	#sample({ socket, unsent }: Reader, now: number): Sample {
		// Bytes that the kernel has accepted: everything written, minus what Node still buffers.
		const taken = socket.bytesWritten - socket.writableLength;
		const sample = this.#samples.get(socket);
		if (sample === undefined) {
			const fresh = { at: now, taken, stalledSince: now, isSlow: false };
			this.#samples.set(socket, fresh);
			return fresh;
		}
		const seconds = (now - sample.at) / 1_000;
		sample.isSlow = unsent >= SLOW_READER_BYTES_MIN && taken - sample.taken < SLOW_READER_BYTES_PER_SECOND * seconds;
		sample.stalledSince = taken - sample.taken < STALLED_BYTES_PER_SECOND * seconds ? sample.stalledSince : now;
		sample.at = now;
		sample.taken = taken;
		return sample;
	}
}
