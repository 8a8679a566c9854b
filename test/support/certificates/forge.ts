/** Encodes certificates and CRLs field by field, including those that a CA program would refuse to issue. It uses none of the product's code. */
import { constants, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';

export interface Keys {
	readonly publicKey: KeyObject;
	readonly privateKey: KeyObject;
}

export interface Forged {
	readonly pem: string;
	readonly subject: Buffer;
	readonly serial: Buffer;
	readonly keys: Keys;
}

export interface Template {
	readonly subject?: Buffer;
	readonly keys?: Keys;
	readonly serial?: Buffer;
	/** The validity period, in days relative to now. */
	readonly days?: readonly [from: number, to: number];
	readonly signature?: 'sha1' | 'pss';
	/** By object identifier, with a leading ! if critical. Null removes a default. A certificate without extensions has version 1. */
	readonly extensions?: Readonly<Record<string, Buffer | null>>;
}

const DAY_MS = 86_400_000;
export const TRUE = der(0x01, [0xff]);
let serials = 0;

export function der(tag: number, ...parts: readonly (Buffer | string | readonly number[])[]): Buffer {
	const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
	const { length } = content;
	const digits = [length >> 16, length >> 8, length].filter((digit) => digit > 0);
	const longForm = [0x80 + digits.length, ...digits];
	return Buffer.concat([Buffer.from([tag, ...(length < 0x80 ? [length] : longForm)]), content]);
}

export function sequence(...parts: readonly Buffer[]): Buffer {
	return der(0x30, ...parts);
}

export function oid(dotted: string): Buffer {
	const [first = 0, second = 0, ...others] = dotted.split('.').map(Number);
	const base128 = (arc: number, flag: number): number[] => [...(arc < 0x80 ? [] : base128(arc >> 7, 0x80)), (arc & 0x7f) | flag];
	return der(0x06, ...[40 * first + second, ...others].map((arc) => base128(arc, 0)));
}

export function nameOf(...commonNames: readonly string[]): Buffer {
	return sequence(...commonNames.map((name) => der(0x31, sequence(oid('2.5.4.3'), der(0x0c, name)))));
}

export function ecKeys(namedCurve = 'P-256'): Keys {
	return generateKeyPairSync('ec', { namedCurve });
}

/** The certificate is self-signed if `issuer` is null. By default, it has a new key and a unique subject. */
export function forge(issuer: Forged | null, template: Template): Forged {
	serials++;
	const {
		subject = nameOf(`subject ${serials}`),
		keys = ecKeys(),
		serial = der(0x02, [1, serials >> 8, serials & 0xff]),
		days = [-9, 300],
	} = template;
	const extensions = Object.entries(template.extensions ?? {}).flatMap(([id, value]) =>
		value === null ? [] : [sequence(oid(id.replace('!', '')), ...(id.startsWith('!') ? [TRUE] : []), der(0x04, value))],
	);
	const key = keys.publicKey.export({ type: 'spki', format: 'der' });
	const bytes = signed(issuer?.keys ?? keys, template.signature, (algorithm) => {
		const fields = [serial, algorithm, issuer?.subject ?? subject, sequence(...days.map(timeOf)), subject, key];
		return extensions.length === 0 ? sequence(...fields) : sequence(der(0xa0, der(0x02, [2])), ...fields, der(0xa3, sequence(...extensions)));
	});
	const lines = bytes.toString('base64').replace(/.{1,64}/g, '$&\n');
	return { pem: `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`, subject, serial, keys };
}

/** Returns DER, the only form that the latest etcd reads. `fillers` entries with a reason code precede those of `revoked`. */
export function forgeCrl(issuer: Forged, revoked: readonly Forged[], fillers = 0): Buffer {
	const reason = sequence(sequence(oid('2.5.29.21'), der(0x04, der(0x0a, [1]))));
	const others = Array.from({ length: fillers }, (_, i) => sequence(der(0x02, String(i).padStart(16, '0')), timeOf(-1), reason));
	const entries = sequence(Buffer.concat(others), ...revoked.map(({ serial }) => sequence(serial, timeOf(-1))));
	return signed(issuer.keys, undefined, (algorithm) => sequence(der(0x02, [1]), algorithm, issuer.subject, timeOf(-1), timeOf(300), entries));
}

function signed({ privateKey: key }: Keys, signature: Template['signature'], encode: (algorithm: Buffer) => Buffer): Buffer {
	const algorithm = algorithmOf(signature ?? key.asymmetricKeyType);
	const content = encode(algorithm);
	const hash = signature === 'sha1' ? 'sha1' : 'sha256';
	const padding = signature === 'pss' ? { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 } : {};
	return sequence(content, algorithm, der(0x03, [0], sign(key.asymmetricKeyType?.startsWith('ed') ? null : hash, content, { key, ...padding })));
}

function algorithmOf(kind: string | undefined): Buffer {
	if (kind === 'pss') {
		const hash = sequence(oid('2.16.840.1.101.3.4.2.1'), der(0x05));
		const mask = sequence(oid('1.2.840.113549.1.1.8'), hash);
		return sequence(oid('1.2.840.113549.1.1.10'), sequence(der(0xa0, hash), der(0xa1, mask), der(0xa2, der(0x02, [32]))));
	}
	if (kind === 'rsa') {
		return sequence(oid('1.2.840.113549.1.1.11'), der(0x05));
	}
	const ids: Readonly<Record<string, string>> = { sha1: '1.2.840.10045.4.1', ed25519: '1.3.101.112', ed448: '1.3.101.113' };
	return sequence(oid(ids[kind ?? ''] ?? '1.2.840.10045.4.3.2'));
}

function timeOf(days: number): Buffer {
	return der(0x17, `${new Date(Date.now() + days * DAY_MS).toISOString().replace(/\D/g, '').slice(2, 14)}Z`);
}
