/** Decodes strict UTF-8, and hand-edited text files: UTF-8 or UTF-16, with or without a byte order mark (BOM). */
import { orNull } from './reason.ts';

export type DecodedText = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly problem: string };

const LINE_FEED = 0x0a;
/** This many bytes are enough to recognize ASCII text in UTF-16. */
const SNIFF_BYTES = 64;
const strictDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const lenientDecoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** For names. A default TextDecoder drops a leading BOM, which would turn one user or role into another. */
export function decodeExactly(bytes: Uint8Array): string {
	return lenientDecoder.decode(bytes);
}

/** Returns null for invalid UTF-8. A BOM stays in the text. */
export function decodeUtf8(bytes: Uint8Array): string | null {
	return orNull(() => strictDecoder.decode(bytes));
}

export function decodeTextFile(bytes: Uint8Array): DecodedText {
	const encoding = encodingOf(bytes);
	try {
		return { ok: true, text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
	} catch {
		const where = encoding === 'utf-8' ? ` (first invalid byte on line ${firstBadLine(bytes)})` : '';
		return { ok: false, problem: `it is not valid ${encoding.toUpperCase()}${where}; save it as UTF-8` };
	}
}

/** Uses the BOM if there is one. Otherwise, mostly ASCII text in UTF-16 is recognized by a zero in each pair of bytes. */
export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
	const [first, second] = bytes;
	if (first === 0xff && second === 0xfe) {
		return 'utf-16le';
	}
	if (first === 0xfe && second === 0xff) {
		return 'utf-16be';
	}
	const head = bytes.subarray(0, SNIFF_BYTES);
	const zeros = [0, 1].map((odd) => head.filter((byte, i) => i % 2 === odd && byte === 0).length);
	const half = head.length / 2;
	if (half >= 1 && zeros[0] === 0 && (zeros[1] ?? 0) > half / 2) {
		return 'utf-16le';
	}
	return half >= 1 && zeros[1] === 0 && (zeros[0] ?? 0) > half / 2 ? 'utf-16be' : 'utf-8';
}

/** A line feed byte is never part of another UTF-8 character, so each line can be decoded separately. */
function firstBadLine(bytes: Uint8Array): number {
	let line = 1;
	for (let begin = 0; begin < bytes.length; line++) {
		const end = bytes.indexOf(LINE_FEED, begin);
		const after = end === -1 ? bytes.length : end + 1;
		if (decodeUtf8(bytes.subarray(begin, after)) === null) {
			return line;
		}
		begin = after;
	}
	return line;
}
