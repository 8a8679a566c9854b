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
/** Small, since a call that waits for long keeps the block of its request. */
const CHUNK_BLOCK_BYTES = 4 * 2 ** 10;
/** One for all sockets of the thread: each read is copied out before the next. */
const room = new ArrayBuffer(READ_BYTES_MAX);
const wholeRoom = new Uint8Array(room);
const chunks = new ByteArena(CHUNK_BLOCK_BYTES);

/** As a listener of 'data': the chunks are the receiver's, and none comes while the socket is paused. */
export function readDirectly(socket: Duplex, receive: (chunk: Uint8Array) => void): void {
	socket.on('data', receive);
	const handle = plainHandleOf(socket);
	// The option `onread` sets these two, but only sockets that dial can be given it.
	const symbols = Object.getOwnPropertySymbols(socket);
	const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) => symbols.find(({ description }) => description === name));
	if (handle?.useUserBuffer === undefined || buffer === undefined || callback === undefined) {
		return;
	}
	const onRead = (bytes: number): boolean => {
		const chunk = chunks.copy(new Uint8Array(room, 0, bytes));
		// What the stream holds is older.
		if (socket.readableLength > 0 || socket.readableFlowing !== true) {
			return socket.push(chunk);
		}
		receive(chunk);
		return true;
	};
	Object.assign(socket, { [buffer]: wholeRoom, [callback]: onRead });
	handle.useUserBuffer(wholeRoom);
}

export class DirectWriter {
	/** What the socket's own bytesWritten leaves out. */
	bytesWritten = 0;
	readonly #socket: Duplex;
	readonly #descriptor: number;

	constructor(socket: Duplex) {
		this.#socket = socket;
		this.#descriptor = plainHandleOf(socket)?.fd ?? -1;
	}

	/** How many of the bytes the kernel has taken. The caller writes the others to the stream. */
	tryWrite(bytes: Uint8Array): number {
		// A socket is not writable from before its descriptor is closed, whose number may then be another file's.
		if (this.#descriptor < 0 || !this.#socket.writable || this.#socket.writableLength > 0) {
			return 0;
		}
		try {
			const taken = writeSync(this.#descriptor, bytes, 0, bytes.length);
			this.bytesWritten += taken;
			return taken;
		} catch {
			// It is full, or broken: the stream waits for the one, and reports the other.
			return 0;
		}
	}
}

/** A TLSSocket is a Socket too, and its descriptor is that below the encryption. */
function plainHandleOf(socket: Duplex): Handle | null {
	return socket.constructor === Socket ? ((socket as { _handle?: Handle | null })._handle ?? null) : null;
}
