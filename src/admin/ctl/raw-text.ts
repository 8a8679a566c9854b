/**
 * Lossless conversion between bytes and strings. Each byte that is not part of a valid UTF-8 sequence becomes a lone surrogate from \udc80 to \udcff.
 * This lets binary keys and values be handled like any other command-line argument.
 */
const BASE = 0xdc00;

export function rawText(bytes: Buffer): string {
	const text = bytes.toString('utf8');
	if (!text.includes('\ufffd')) {
		return text;
	}
	let result = '';
	for (let at = 0; at < bytes.length;) {
		const length = validLength(bytes, at);
		result += length === 0 ? String.fromCharCode(BASE + (bytes[at] ?? 0)) : bytes.toString('utf8', at, at + length);
		at += Math.max(length, 1);
	}
	return result;
}

export function rawBytes(text: string): Buffer {
	if (!/\p{Surrogate}/u.test(text)) {
		return Buffer.from(text);
	}
	return Buffer.concat(
		[...text].map((character) => {
			const code = character.charCodeAt(0);
			return character.length === 1 && code >= BASE + 0x80 && code <= BASE + 0xff ? Buffer.from([code - BASE]) : Buffer.from(character);
		}),
	);
}

/** Returns the length of the UTF-8 sequence at `at`, or 0 if it is invalid. */
export function validLength(bytes: Uint8Array, at: number): number {
	const first = bytes[at] ?? 0;
	const length = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0;
	if (length <= 1) {
		return length;
	}
	const character = Buffer.from(bytes.subarray(at, at + length)).toString('utf8');
	return bytes.length - at >= length && (character !== '\ufffd' || first === 0xef) && [...character].length === 1 ? length : 0;
}
