/** Finds the certificates in the bytes that one side has sent during a completed handshake (RFC 8446 for TLS 1.3, and RFC 5246 for TLS 1.2). */
import { type CipherGCMTypes, createDecipheriv, createHmac } from 'node:crypto';
import { orNull } from '../../base/reason.ts';
import { requireValid } from './der.ts';

/** How TLS 1.3 has encrypted the sender's handshake messages. */
export interface Protection {
	readonly suite: string;
	readonly secret: Buffer;
}

const RECORD = { handshake: 22, encrypted: 23 } as const;
const RECORD_HEAD_BYTES = 5;
/** The longest chain needs 200 records of the smallest size that TLS can negotiate. */
const RECORDS_MAX = 512;
const CERTIFICATE_MESSAGE = 11;
const NONCE_BYTES = 12;
const AUTH_TAG_BYTES = 16;
const SUITES: Readonly<Record<string, readonly [cipher: string, keyBytes: number, hash: string]>> = {
	TLS_AES_128_GCM_SHA256: ['aes-128-gcm', 16, 'sha256'],
	TLS_AES_256_GCM_SHA384: ['aes-256-gcm', 32, 'sha384'],
	TLS_CHACHA20_POLY1305_SHA256: ['chacha20-poly1305', 32, 'sha256'],
};

/** Returns the encoded certificates, starting with the leaf. `protection` is null for TLS 1.2. Throws unless it has found the whole list. */
export function certificatesSent(bytes: Buffer, protection: Protection | null): readonly Buffer[] {
	const records = recordsIn(bytes).filter(([type]) => type === (protection === null ? RECORD.handshake : RECORD.encrypted));
	const fragments = protection === null ? records.map((record) => record.subarray(RECORD_HEAD_BYTES)) : decrypt(records, protection);
	let messages: Buffer = Buffer.concat(fragments);
	while (messages[0] !== CERTIFICATE_MESSAGE) {
		messages = splitVector(messages.subarray(1), 3).rest;
	}
	const body = splitVector(messages.subarray(1), 3).content;
	// TLS 1.3 adds a request context before the list, and extensions after each certificate.
	let list = splitVector(protection === null ? body : splitVector(body, 1).rest, 3).content;
	const certificates: Buffer[] = [];
	while (list.length > 0) {
		const { content, rest } = splitVector(list, 3);
		certificates.push(content);
		list = protection === null ? rest : splitVector(rest, 2).rest;
	}
	return certificates;
}

/** The last record may be incomplete. */
function recordsIn(bytes: Buffer): readonly Buffer[] {
	const records: Buffer[] = [];
	// Old Java clients send their ClientHello in the record format of SSL 2 (RFC 5246, appendix E.2).
	let offset = bytes.readInt8() < 0 ? 2 + (bytes.readUInt16BE() & 0x7fff) : 0;
	while (offset + RECORD_HEAD_BYTES <= bytes.length && records.length < RECORDS_MAX) {
		const end = offset + RECORD_HEAD_BYTES + bytes.readUInt16BE(offset + 3);
		records.push(bytes.subarray(offset, end));
		offset = end;
	}
	return records;
}

/** Returns the handshake fragments (RFC 8446, sections 5.2 and 7.3). Early data and application data have other keys, and are skipped. */
function decrypt(records: readonly Buffer[], { suite, secret }: Protection): readonly Buffer[] {
	const parameters = SUITES[suite];
	requireValid(parameters !== undefined, 'cipher suite');
	const [cipher, keyBytes, hash] = parameters;
	const expand = (label: string, length: number): Buffer => {
		const info = Buffer.of(0, length, label.length, ...Buffer.from(label), 0, 1);
		return createHmac(hash, secret).update(info).digest().subarray(0, length);
	};
	const [key, iv] = [expand('tls13 key', keyBytes), expand('tls13 iv', NONCE_BYTES)];
	const open = (record: Buffer, sequence: number): Buffer => {
		const nonce = Buffer.from(iv);
		nonce.writeUInt16BE(iv.readUInt16BE(NONCE_BYTES - 2) ^ sequence, NONCE_BYTES - 2);
		const decipher = createDecipheriv(cipher as CipherGCMTypes, key, nonce, { authTagLength: AUTH_TAG_BYTES });
		decipher.setAAD(record.subarray(0, RECORD_HEAD_BYTES)).setAuthTag(record.subarray(-AUTH_TAG_BYTES));
		const padded = decipher.update(record.subarray(RECORD_HEAD_BYTES, -AUTH_TAG_BYTES));
		decipher.final();
		const typeOffset = padded.findLastIndex((byte) => byte !== 0);
		return padded.subarray(0, padded[typeOffset] === RECORD.handshake ? typeOffset : 0);
	};
	const fragments: Buffer[] = [];
	for (const record of records) {
		const fragment = orNull(() => open(record, fragments.length));
		if (fragment !== null) {
			fragments.push(fragment);
		}
	}
	return fragments;
}

/** A vector is a length, followed by that many bytes. */
function splitVector(bytes: Buffer, lengthBytes: number): { readonly content: Buffer; readonly rest: Buffer } {
	requireValid(lengthBytes <= bytes.length, 'handshake message');
	const end = lengthBytes + bytes.readUIntBE(0, lengthBytes);
	requireValid(end <= bytes.length, 'handshake message');
	return { content: bytes.subarray(lengthBytes, end), rest: bytes.subarray(end) };
}
