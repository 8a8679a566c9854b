/** Decodes strict UTF-8, and hand-edited text files: UTF-8, or UTF-16 with a byte order mark (BOM). */
import { orNull } from './reason.ts';

export type DecodedText = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly problem: string };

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

/** Decodes UTF-8. If the bytes are not UTF-8, all but printable ASCII is written as in `\xfe`, so that different bytes do not look alike. */
export function bytesAsText(bytes: Uint8Array): string {
	const escaped = (byte: number): string => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`);
	return decodeUtf8(bytes) ?? Array.from(bytes, escaped).join('');
}

export function decodeTextFile(bytes: Uint8Array): DecodedText {
	const encoding = encodingOf(bytes);
	// Without this check, ASCII text in UTF-16 would be misread, because it is also valid UTF-8.
	if (encoding === 'utf-8' && bytes.includes(0)) {
		return { ok: false, problem: 'it has NUL bytes, as UTF-16 without a byte order mark does; save it as UTF-8' };
	}
	try {
		return { ok: true, text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
	} catch {
		const [validPart = ''] = new TextDecoder(encoding).decode(bytes).split('\uFFFD', 1);
		const line = validPart.split('\n').length;
		return { ok: false, problem: `it is not valid ${encoding.toUpperCase()} (first invalid byte on line ${line}); save it as UTF-8` };
	}
}

/** Only a BOM selects UTF-16, as in etcd's YAML parser. */
export function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
	if (first === 0xff && second === 0xfe) {
		return 'utf-16le';
	}
	return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
}
