/**
 * A lenient PEM parser for certificates, keys and CRLs as people save and paste them: with a BOM in UTF-8 or UTF-16, indented, with blank lines, with a
 * literal \n for newlines, or without a final newline. OpenSSL rejects most of these forms.
 */
import { encodingOf } from '../../base/text-encoding.ts';

export interface PemBlock {
	/** For example CERTIFICATE or PRIVATE KEY. */
	readonly label: string;
	/** The normalized block, including its BEGIN and END lines. */
	readonly text: string;
	readonly isEncrypted: boolean;
}

const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----BEGIN)[\s\S])*?)-----END \1-----/g;
/** Matches a header of the legacy format, such as `DEK-Info: AES-256-CBC,...`. */
const HEADER_LINE = /^[^\S\r\n]*[\w-]+:.*/gm;
const BODY_LINE = /.{1,64}/g;

export function readPem(bytes: Uint8Array): readonly PemBlock[] {
	const encoding = encodingOf(bytes);
	// The explanatory text around the blocks can be in any encoding.
	const text =
		encoding === 'utf-8' ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1') : new TextDecoder(encoding).decode(bytes);
	return [...text.replaceAll('\\r', '').replaceAll('\\n', '\n').matchAll(BLOCK)].map(([, label = '', inner = '']) => blockOf(label, inner));
}

/** Returns only the normalized blocks, for a strict PEM parser. Input without blocks, such as DER, is returned unchanged. */
export function cleanPem(bytes: Buffer): Buffer {
	const blocks = readPem(bytes);
	return blocks.length === 0 ? bytes : Buffer.from(blocks.map(({ text }) => text).join(''));
}

/** A CRL can have 250,000 lines, so the body is never split into an array of lines, which would take ten times its size. */
export function blockOf(label: string, inner: string): PemBlock {
	const headers = inner.includes(':') ? (inner.match(HEADER_LINE) ?? []).map((line) => line.trim()) : [];
	const base64 = (headers.length === 0 ? inner : inner.replace(HEADER_LINE, '')).replace(/\s/g, '');
	const head = headers.length === 0 ? '' : `${headers.join('\n')}\n\n`;
	return {
		label,
		text: `-----BEGIN ${label}-----\n${head}${base64.replace(BODY_LINE, '$&\n')}-----END ${label}-----\n`,
		isEncrypted: label === 'ENCRYPTED PRIVATE KEY' || headers.some((line) => line.startsWith('Proc-Type:') && line.includes('ENCRYPTED')),
	};
}
