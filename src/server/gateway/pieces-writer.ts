/** Streams a large response as JSON, with backpressure, so that its full text is never held in memory. */
import type { PiecewiseJson } from './to-json.ts';

/** Writes one message in parts. */
export interface PartSink {
	/** Returns false if the caller must wait for `onDrain`. */
	part(text: string, isLast: boolean): boolean;
	onDrain(listener: () => void): void;
}

/** `left` holds the chunks of the protobuf response in reverse order. Each is removed once it is written. */
export function writePieces(left: Uint8Array[], json: PiecewiseJson, sink: PartSink): void {
	for (let piece = left.pop(); piece !== undefined; piece = left.pop()) {
		const text = json.push(piece);
		if (text !== '' && !sink.part(text, false)) {
			sink.onDrain(() => writePieces(left, json, sink));
			return;
		}
	}
	sink.part(json.end(), true);
}
