/**
 * Large messages that are received behind some free bytes, so that an envelope's head can be written before them where they lie: to copy a megabyte for
 * forty bytes takes new memory too.
 */
import { largeBytes } from './large-bytes.ts';

/** For a command's header and the name of a user. */
const ROOM_BYTES = 256;
/** Less is copied faster than it is looked up. */
const MESSAGE_BYTES_MIN = 64 * 2 ** 10;

/** By memory whose room nobody has taken: where the message begins in it. */
const messagesAt = new WeakMap<ArrayBufferLike, number>();
/** By memory whose room was taken: the message in it. */
const commands = new WeakMap<ArrayBufferLike, Place>();

/** In an ArrayBuffer. */
export interface Place {
	readonly lo: number;
	readonly hi: number;
}

/** As largeBytes. A message begins behind so many of them, which nobody reads any more once it is given on. */
export function bytesWithHeadRoom(size: number, prefixBytes: number): Uint8Array {
	if (size < MESSAGE_BYTES_MIN) {
		return largeBytes(size);
	}
	const bytes = largeBytes(ROOM_BYTES + size).subarray(ROOM_BYTES);
	messagesAt.set(bytes.buffer, ROOM_BYTES + prefixBytes);
	return bytes;
}

/** The message with so many bytes of any content before it, which are the caller's. null: it has no such room, or has had it. */
export function takeHeadRoom(message: Uint8Array, headBytes: number): Uint8Array | null {
	if (message.length < MESSAGE_BYTES_MIN || headBytes > ROOM_BYTES || messagesAt.get(message.buffer) !== message.byteOffset) {
		return null;
	}
	messagesAt.delete(message.buffer);
	commands.set(message.buffer, { lo: message.byteOffset, hi: message.byteOffset + message.length });
	return new Uint8Array(message.buffer, message.byteOffset - headBytes, headBytes + message.length);
}

/** The part of this memory that is never written again, since it is the body of a command; null: nothing is known. */
export function finalPlaceIn(memory: ArrayBufferLike): Place | null {
	return commands.get(memory) ?? null;
}
