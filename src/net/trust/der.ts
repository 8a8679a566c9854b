/** Splits DER and BER (ITU-T X.690) into their elements, and encodes an element. */

export interface Element {
	readonly tag: number;
	readonly content: Buffer;
}

export const TAG = {
	boolean: 0x01,
	integer: 0x02,
	bitString: 0x03,
	octetString: 0x04,
	oid: 0x06,
	utcTime: 0x17,
	generalizedTime: 0x18,
	sequence: 0x30,
	set: 0x31,
} as const;

const LONG_TAG = 0x1f;
const LONG_LENGTH = 0x80;
/** For elements of indefinite length. */
const DEPTH_MAX = 32;

/** Throws unless `bytes` is a series of complete elements. Like Go, and unlike OpenSSL, it rejects the other forms of length that BER allows. */
export function elementsIn(bytes: Buffer): readonly Element[] {
	const elements: Element[] = [];
	for (let offset = 0; offset < bytes.length;) {
		const { tag, content, end, isDer } = elementAt(bytes, offset);
		requireValid(isDer, 'encoding');
		elements.push({ tag, content });
		offset = end;
	}
	return elements;
}

/** Accepts every form of length, and reads only as far as the caller iterates. */
export function* berElementsIn(bytes: Buffer): Iterable<Element> {
	for (let offset = 0; offset < bytes.length;) {
		const element = elementAt(bytes, offset);
		yield element;
		offset = element.end;
	}
}

export function encodeElement(tag: number, parts: readonly Uint8Array[]): Buffer {
	const content = Buffer.concat(parts);
	const digits = [24, 16, 8, 0].map((shift) => content.length >>> shift).filter((digit) => digit > 0);
	return Buffer.concat([Buffer.of(tag, ...(content.length < LONG_LENGTH ? [content.length] : [LONG_LENGTH + digits.length, ...digits])), content]);
}

/** Throws if the element is missing or has another tag. */
export function contentOf(element: Element | undefined, tag: number): Buffer {
	requireValid(element?.tag === tag, 'encoding');
	return element.content;
}

export function childrenOf(element: Element | undefined, tag: number = TAG.sequence): readonly Element[] {
	return elementsIn(contentOf(element, tag));
}

export function hexOf(element: Element | undefined, tag: number): string {
	return contentOf(element, tag).toString('hex');
}

export function requireValid(isValid: boolean, part: string): asserts isValid {
	if (!isValid) {
		throw new Error(`invalid ${part}`);
	}
}

function elementAt(bytes: Buffer, offset: number, depth = 0): Element & { readonly end: number; readonly isDer: boolean } {
	const [tag, form] = [bytes[offset], bytes[offset + 1]];
	requireValid(tag !== undefined && form !== undefined && (tag & LONG_TAG) !== LONG_TAG && depth < DEPTH_MAX, 'encoding');
	const start = offset + 2 + Math.max(0, form - LONG_LENGTH);
	if (form === LONG_LENGTH) {
		// The length is indefinite: two zeros follow the last child.
		let end = start;
		while (bytes[end] !== 0 || bytes[end + 1] !== 0) {
			end = elementAt(bytes, end, depth + 1).end;
		}
		return { tag, content: bytes.subarray(start, end), end: end + 2, isDer: false };
	}
	const length = form < LONG_LENGTH ? form : bytes.subarray(offset + 2, start).reduce((sum, digit) => 256 * sum + digit, 0);
	const end = start + length;
	requireValid(end <= bytes.length, 'encoding');
	return { tag, content: bytes.subarray(start, end), end, isDer: form < LONG_LENGTH || (length >= LONG_LENGTH && bytes[offset + 2] !== 0) };
}
