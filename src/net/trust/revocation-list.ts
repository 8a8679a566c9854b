/** Reads the serial numbers in certificate revocation lists (CRLs; RFC 5280, section 5.1). As in etcd, signatures and dates are not checked. */
import { berElementsIn, contentOf, type Element, hexOf, requireValid, TAG } from './der.ts';

const CRL_BLOCK = /-----BEGIN (?:X509 )?CRL-----([^-]*)-----END (?:X509 )?CRL-----/g;
const EXTENSIONS_TAG = 0xa0;
const TIME = /^[\d.,+Z-]+$/;

/** Returns the normalized serial numbers in one or more CRLs, in PEM, DER, base64 or hex. Throws if the input is not a CRL. */
export function readRevokedSerials(file: Buffer): ReadonlySet<string> {
	const serials = new Set<string>();
	try {
		for (const list of listsIn(file)) {
			for (const entry of entriesOf(list)) {
				const [serial, date, ...extensions] = fieldsOf(entry);
				requireValid(isTime(date) && areExtensions(extensions), 'entry');
				serials.add(normalizeSerial(hexOf(serial, TAG.integer)));
			}
		}
	} catch (error) {
		throw new Error('the file is not a complete revocation list in PEM or DER', { cause: error });
	}
	return serials;
}

/** Returns the normalized serial number of an encoded certificate. */
export function serialOfCertificate(certificate: Buffer): string {
	const [outer] = berElementsIn(certificate);
	const [signed] = fieldsOf(outer);
	const [first, second] = fieldsOf(signed);
	return normalizeSerial(hexOf(first?.tag === TAG.integer ? first : second, TAG.integer));
}

/** Returns uppercase hex without leading zeros. Node reports a negative serial number with a sign, but a CRL has its two's complement. */
export function normalizeSerial(hex: string): string {
	if (hex.startsWith('-')) {
		const magnitude = BigInt(`0x${hex.slice(1)}`);
		const bytes = Math.floor((magnitude - 1n).toString(2).length / 8) + 1;
		return normalizeSerial(BigInt.asUintN(8 * bytes, -magnitude).toString(16));
	}
	return hex.toUpperCase().replace(/^0+(?=.)/, '');
}

function listsIn(file: Buffer): readonly Buffer[] {
	const text = file.toString('latin1');
	const blocks = [...text.matchAll(CRL_BLOCK)].map(([, base64 = '']) => Buffer.from(base64, 'base64'));
	if (blocks.length > 0) {
		return blocks;
	}
	return [file[0] === TAG.sequence ? file : Buffer.from(text.replace(/-----[\w ]+-----/g, ''), text.startsWith('30') ? 'hex' : 'base64')];
}

/** Bytes after the list, such as a final newline, are ignored. */
function entriesOf(list: Buffer): Iterable<Element> {
	const [outer] = berElementsIn(list);
	const [signed, , signature] = fieldsOf(outer);
	const fields = [...fieldsOf(signed)];
	const [, , thisUpdate, ...optional] = fields[0]?.tag === TAG.integer ? fields.slice(1) : fields;
	const [entries, ...unknown] = optional.filter((field) => !isTime(field) && field.tag !== EXTENSIONS_TAG);
	requireValid(signature?.tag === TAG.bitString && isTime(thisUpdate) && unknown.length === 0, 'list');
	requireValid(
		optional.every(({ tag, content }) => tag !== EXTENSIONS_TAG || areExtensions([...berElementsIn(content)])),
		'extensions',
	);
	return entries === undefined ? [] : fieldsOf(entries);
}

/** The extensions are not used. Their form is checked, because a damaged tag or length could otherwise hide entries among them. */
function areExtensions(lists: readonly Element[]): boolean {
	return lists.every((list) => [...fieldsOf(list)].every(({ tag }) => tag === TAG.sequence));
}

function fieldsOf(sequence: Element | undefined): Iterable<Element> {
	return berElementsIn(contentOf(sequence, TAG.sequence));
}

function isTime(element: Element | undefined): boolean {
	return (element?.tag === TAG.utcTime || element?.tag === TAG.generalizedTime) && TIME.test(element.content.toString('latin1'));
}
