/** Splits DER (ITU-T X.690) into its elements. Like Go, and unlike OpenSSL, it rejects the other forms of length that BER allows. */

export interface Element {
	readonly tag: number;
	readonly content: Buffer;
}

export const TAG = { boolean: 0x01, integer: 0x02, bitString: 0x03, octetString: 0x04, oid: 0x06, sequence: 0x30, set: 0x31 } as const;

const LONG_TAG = 0x1f;
const LONG_LENGTH = 0x80;
const LENGTH_BYTES_MAX = 3;

/** Throws unless `bytes` is a series of complete elements. */
export function elementsIn(bytes: Buffer): readonly Element[] {
	const elements: Element[] = [];
	for (let offset = 0; offset < bytes.length; ) {
		const tag = bytes.readUInt8(offset);
		let length = bytes.readUInt8(offset + 1);
		offset += 2;
		if (length >= LONG_LENGTH) {
			const lengthBytes = length - LONG_LENGTH;
			requireValid(lengthBytes >= 1 && lengthBytes <= LENGTH_BYTES_MAX && bytes[offset] !== 0, 'encoding');
			length = bytes.readUIntBE(offset, lengthBytes);
			requireValid(length >= LONG_LENGTH, 'encoding');
			offset += lengthBytes;
		}
		requireValid((tag & LONG_TAG) !== LONG_TAG && offset + length <= bytes.length, 'encoding');
		elements.push({ tag, content: bytes.subarray(offset, offset + length) });
		offset += length;
	}
	return elements;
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
