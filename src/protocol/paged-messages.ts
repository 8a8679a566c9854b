/** Converts between streamed messages (interfaces/streamed-message.ts) and messages that are in memory as a whole. */
import { MESSAGE_PAGE_BYTES, type MessagePage, type StreamedMessage } from './interfaces/streamed-message.ts';

/** Presents the parts of a message as pages, without copying them. */
export function bufferedMessage(parts: readonly Uint8Array[]): StreamedMessage {
	const left = parts.filter((part) => part.length > 0).reverse();
	let leftToPreview: Uint8Array[] | null = null;
	return {
		bytes: left.reduce((sum, part) => sum + part.length, 0),
		isBuffered: true,
		read: (done) => done(takePage(left)),
		preview: (done) => {
			leftToPreview ??= [...left];
			done(takePage(leftToPreview));
		},
		close: () => {
			left.length = 0;
			leftToPreview = null;
		},
	};
}

/** `left` holds the remaining parts in reverse order. */
function takePage(left: Uint8Array[]): MessagePage {
	const pieces: Uint8Array[] = [];
	for (let free = MESSAGE_PAGE_BYTES; free > 0 && left.length > 0;) {
		const part = left.pop() as Uint8Array;
		pieces.push(part.subarray(0, free));
		if (part.length > free) {
			left.push(part.subarray(free));
		}
		free -= part.length;
	}
	return { pieces };
}

/** Reads all pages, and calls `done` with the message or an error code. Only for messages that are known to be small. */
export function collectMessage(message: StreamedMessage, done: (result: Uint8Array | number) => void): void {
	const whole = new Uint8Array(message.bytes);
	let filled = 0;
	const finish = (result: Uint8Array | number): void => {
		message.close();
		done(result);
	};
	const readNext = (): void => {
		if (filled === whole.length) {
			finish(whole);
			return;
		}
		message.read((page) => {
			if (typeof page === 'number') {
				finish(page);
				return;
			}
			for (const piece of page.pieces) {
				whole.set(piece, filled);
				filled += piece.length;
			}
			page.recycle?.();
			readNext();
		});
	};
	readNext();
}
