/**
 * Reads and writes of a plain socket that pass by Node's streams, which take longer for a small message than the kernel does. Both rest on parts of
 * net.Socket that are not documented. Where those are missing, and for TLS, the stream does the work.
 */
import { writeSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { ByteArena } from '../base/byte-arena.ts';

interface Handle {
	/** Negative where sockets are no files. */
	readonly fd?: number;
	useUserBuffer?(room: Uint8Array): void;
}

const READ_BYTES_MAX = 64 * 2 ** 10;
/** While chunks are borrowed, and none has to wait: that is a large message, which costs little for each byte and much for each read. */
const LENT_BYTES_MAX = 256 * 2 ** 10;
/** Less is copied as fast as it is offered. */
const LENT_BYTES_MIN = 8 * 2 ** 10;
/** Small, since a call that waits for long keeps the block of its request. */
const CHUNK_BLOCK_BYTES = 4 * 2 ** 10;
/** One for all sockets of the thread: each read is copied out, or used up by its borrower, before the next. */
const room = new ArrayBuffer(LENT_BYTES_MAX);
const usualRoom = new Uint8Array(room, 0, READ_BYTES_MAX);
const wholeRoom = new Uint8Array(room);
const chunks = new ByteArena(CHUNK_BLOCK_BYTES);

/**
 * As a listener of 'data': the chunks are the receiver's, and none comes while the socket is paused. borrow: is offered large ones first, in memory that is
 * written over once it returns; true: it has taken the chunk.
 */
export function readDirectly(socket: Duplex, receive: (chunk: Uint8Array) => void, borrow?: (lent: Uint8Array) => boolean): void {
	socket.on('data', receive);
	const handle = plainHandleOf(socket);
	// The option `onread` sets these three, but only sockets that dial can be given it.
	const symbols = Object.getOwnPropertySymbols(socket);
	const [buffer, callback, nextBuffer] = ['kBuffer', 'kBufferCb', 'kBufferGen'].map((name) =>
		symbols.find(({ description }) => description === name),
	);
	if (handle?.useUserBuffer === undefined || buffer === undefined || callback === undefined || nextBuffer === undefined) {
		return;
	}
	let wanted = usualRoom;
	const onRead = (bytes: number): boolean => {
		const lent = new Uint8Array(room, 0, bytes);
		wanted = usualRoom;
		// What the stream holds is older.
		if (socket.readableLength > 0 || socket.readableFlowing !== true) {
			return socket.push(chunks.copy(lent));
		}
		if (bytes < LENT_BYTES_MIN || borrow?.(lent) !== true) {
			receive(chunks.copy(lent));
		} else if (!socket.isPaused()) {
			wanted = wholeRoom;
		}
		return true;
	};
	// Not by useUserBuffer again: each call of it adds a listener for good.
	const roomOfNextRead = (): Uint8Array | null => (wanted === Reflect.get(socket, buffer) ? null : wanted);
	Object.assign(socket, { [buffer]: usualRoom, [callback]: onRead, [nextBuffer]: roomOfNextRead });
	handle.useUserBuffer(usualRoom);
}

/** For a socket that is written to by its stream as well. */
export class DirectWriter {
	readonly #socket: Duplex;
	readonly #descriptor: number;

	constructor(socket: Duplex) {
		this.#socket = socket;
		this.#descriptor = plainHandleOf(socket)?.fd ?? -1;
	}

	/** How many of the bytes the kernel has taken. The caller writes the others to the stream. */
	tryWrite(bytes: Uint8Array): number {
		// A socket is not writable from before its descriptor is closed, whose number may then be another file's.
		return this.#descriptor < 0 || !this.#socket.writable || this.#socket.writableLength > 0 ? 0 : writeNow(this.#descriptor, bytes);
	}
}

/**
 * The one writer of a socket, which therefore knows without asking it that nothing waits there. Of a thousand connections that are sent an event none is
 * in the processor's cache, and what asks a Socket is compiled anew whenever V8 learns something about sockets.
 */
export class SoleWriter {
	/** What the socket's own bytesWritten leaves out. */
	bytesWritten = 0;
	readonly #socket: Duplex;
	#descriptor: number;
	/** It has its descriptor, and its stream holds nothing. False: the socket has to be asked. */
	#isClear = false;

	constructor(socket: Duplex) {
		this.#socket = socket;
		this.#descriptor = plainHandleOf(socket)?.fd ?? -1;
		if (this.#descriptor >= 0) {
			// Every way to close the descriptor leads through here. Its number may then be another file's, before any event says so.
			const destroy = socket._destroy;
			socket._destroy = (error, done) => {
				this.#forgetDescriptor();
				destroy.call(socket, error, done);
			};
		}
	}

	get isWritable(): boolean {
		return this.#isClear || (!this.#socket.destroyed && this.#socket.writable);
	}

	/** Bytes that the kernel has not taken. */
	get queued(): number {
		return this.#isClear ? 0 : this.#socket.writableLength;
	}

	/** The socket says 'drain' when there is room again. */
	get needsDrain(): boolean {
		return !this.#isClear && this.#socket.writableNeedDrain;
	}

	/** True: the kernel has a copy of all. Else the bytes are still read. */
	write(bytes: Uint8Array): boolean {
		this.#isClear ||= this.#descriptor >= 0 && this.isWritable && this.#socket.writableLength === 0;
		const taken = this.#isClear ? writeNow(this.#descriptor, bytes) : 0;
		this.bytesWritten += taken;
		if (taken < bytes.length) {
			this.#isClear = false;
			this.#socket.write(bytes.subarray(taken));
		}
		return this.queued === 0;
	}

	/** Behind what was written. */
	end(): void {
		this.#forgetDescriptor();
		this.#socket.end();
	}

	#forgetDescriptor(): void {
		this.#descriptor = -1;
		this.#isClear = false;
	}
}

/** How many of the bytes the kernel has taken. */
function writeNow(descriptor: number, bytes: Uint8Array): number {
	try {
		return writeSync(descriptor, bytes, 0, bytes.length);
	} catch {
		// It is full, or broken: the stream waits for the one, and reports the other.
		return 0;
	}
}

/** A TLSSocket is a Socket too, and its descriptor is that below the encryption. */
function plainHandleOf(socket: Duplex): Handle | null {
	return socket.constructor === Socket ? ((socket as { _handle?: Handle | null })._handle ?? null) : null;
}
