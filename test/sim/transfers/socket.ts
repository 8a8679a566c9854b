/** A TCP connection between a client and an API worker in virtual time, with a limited rate and limited kernel buffers. */
import { EventEmitter } from 'node:events';
import type { Mailbox } from '../mailbox.ts';
import { SECOND, type Timeline } from '../timeline.ts';

/** The client may change these at any time, and must then call `pump` on both pipes. */
export interface Link {
	bytesPerSecond: number;
	isSuspended: boolean;
	readonly delayMicroseconds: number;
}

interface PipeEnds {
	isReading(): boolean;
	received(bytes: Uint8Array): void;
	/** Called when the sender's buffer has more free space. */
	sent(): void;
}

const KERNEL_BYTES_MAX = 128 * 2 ** 10;
/** The most that Node reads at once, and the default high-water mark of its sockets. */
const CHUNK_BYTES = 64 * 2 ** 10;
const CHUNKS_PER_SECOND_MIN = 10;

/** One direction of the connection. */
class Pipe {
	readonly #timeline: Timeline;
	readonly #link: Link;
	readonly #ends: PipeEnds;
	readonly #chunks: Uint8Array[] = [];
	freeBytes = KERNEL_BYTES_MAX;
	#isSending = false;

	constructor(timeline: Timeline, link: Link, ends: PipeEnds) {
		this.#timeline = timeline;
		this.#link = link;
		this.#ends = ends;
	}

	/** The bytes take up space at once, and are sent once `release` has run its argument. */
	push(bytes: Uint8Array, release = (work: () => void): void => work()): void {
		const copy = Buffer.from(bytes);
		this.freeBytes -= copy.length;
		release(() => {
			this.#chunks.push(copy);
			this.pump();
		});
	}

	pump(): void {
		const [first] = this.#chunks;
		const { bytesPerSecond, isSuspended, delayMicroseconds } = this.#link;
		if (first === undefined || this.#isSending || isSuspended || !this.#ends.isReading()) {
			return;
		}
		const chunk = first.subarray(0, Math.min(CHUNK_BYTES, bytesPerSecond / CHUNKS_PER_SECOND_MIN));
		this.#chunks.splice(0, 1, ...(chunk.length < first.length ? [first.subarray(chunk.length)] : []));
		this.#isSending = true;
		this.#timeline.after(Math.ceil((chunk.length * SECOND) / bytesPerSecond), () => {
			this.#isSending = false;
			this.freeBytes += chunk.length;
			this.#timeline.after(delayMicroseconds, () => this.#ends.received(chunk));
			this.#ends.sent();
			this.pump();
		});
	}
}

interface SocketPorts {
	readonly timeline: Timeline;
	readonly mailbox: Mailbox;
	readonly link: Link;
	readonly client: Omit<PipeEnds, 'isReading'>;
}

/** The member's end. It has the parts of Node's Socket that the HTTP/2 transport uses, and emits its events on the API worker's thread. */
export class SimSocket extends EventEmitter {
	readonly remoteAddress: string;
	readonly toMember: Pipe;
	readonly toClient: Pipe;
	destroyed = false;
	writable = true;
	writableNeedDrain = false;
	/** As in Node, a write counts in full until the kernel has taken its last byte. */
	writableLength = 0;
	bytesWritten = 0;
	readonly #mailbox: Mailbox;
	/** These are not copied, so that a buffer which the transport reuses too early corrupts the response. */
	readonly #writes: Uint8Array[] = [];
	/** How much of the first write the kernel has taken. */
	#takenBytes = 0;
	readonly #unread: Uint8Array[] = [];
	#isPaused = false;

	constructor(remoteAddress: string, { timeline, mailbox, link, client }: SocketPorts) {
		super();
		this.remoteAddress = remoteAddress;
		this.#mailbox = mailbox;
		this.toMember = new Pipe(timeline, link, {
			isReading: () => this.#unread.length === 0,
			received: (bytes) => {
				this.#unread.push(bytes);
				mailbox.run(() => this.#read());
			},
			sent: client.sent,
		});
		this.toClient = new Pipe(timeline, link, {
			isReading: () => !this.destroyed,
			received: client.received,
			sent: () => (this.writableLength > 0 ? mailbox.run(() => this.#continueWriting()) : undefined),
		});
	}

	write(bytes: Uint8Array): void {
		this.bytesWritten += bytes.length;
		this.writableLength += bytes.length;
		if (this.#writes.push(bytes) === 1) {
			this.#fillKernel();
		}
		this.writableNeedDrain ||= this.writableLength >= CHUNK_BYTES;
	}

	isPaused(): boolean {
		return this.#isPaused;
	}

	pause(): void {
		this.#isPaused = true;
	}

	resume(): void {
		this.#isPaused = false;
		this.#mailbox.run(() => this.#read());
	}

	end(): void {
		this.writable = false;
	}

	destroy(): void {
		if (!this.destroyed) {
			this.destroyed = true;
			this.#mailbox.run(() => this.emit('close'));
		}
	}

	#read(): void {
		while (this.#unread.length > 0 && !this.#isPaused && !this.destroyed) {
			this.emit('data', this.#unread.shift());
		}
		this.toMember.pump();
	}

	#continueWriting(): void {
		this.#fillKernel();
		if (this.writableLength === 0 && this.writableNeedDrain && !this.destroyed) {
			this.writableNeedDrain = false;
			this.emit('drain');
		}
	}

	#fillKernel(): void {
		for (let first = this.#writes[0]; first !== undefined && this.toClient.freeBytes > 0; first = this.#writes[0]) {
			const part = first.subarray(this.#takenBytes, this.#takenBytes + this.toClient.freeBytes);
			this.toClient.push(part, (work) => this.#mailbox.whenReleased(work));
			this.#takenBytes += part.length;
			if (this.#takenBytes === first.length) {
				this.#writes.shift();
				this.#takenBytes = 0;
				this.writableLength -= first.length;
			}
		}
	}
}
