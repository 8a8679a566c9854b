/**
 * The join token's format and cryptography. A token is NAME:SECRET, or NAME:SECRET:FINGERPRINT with TLS. HKDF derives three values from the secret:
 * - a proof, which authenticates the new machine (the cluster stores only the proof's hash);
 * - an HMAC key, which authenticates a CA file with several certificates;
 * - an AES-GCM key, which encrypts the bundle of options and certificates for the new machine.
 */

import { createCipheriv, createDecipheriv, createHash, createHmac, hkdfSync, randomBytes, X509Certificate } from 'node:crypto';
import type { JoinCertificates } from '../base/invitations.ts';
import { orNull } from '../base/reason.ts';

export interface JoinToken {
	readonly name: string;
	readonly secret: Uint8Array;
	/** The SHA-256 of the first certificate in the cluster's CA file. Null without TLS, or if the CA is in the system's trust store. */
	readonly fingerprint: string | null;
}

/** The data that is encrypted for the new member. */
export interface JoinBundle {
	/** The member's own options: its name, its URLs and the addresses to join. */
	readonly options: Readonly<Record<string, string>>;
	/** In PEM format. Null if the member has its own certificates or needs none. */
	readonly certificates: JoinCertificates | null;
}

const SECRET_BYTES = 16;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';
/** Valid member names. `quorate pki` has the same rule, because it uses the name as a file name. */
export const MEMBER_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
const TEXT = /^([^:]+):([A-Za-z0-9_-]{22})(?::([A-Za-z0-9_-]{43}))?$/;
/** The blocks that OpenSSL accepts in a CA file. It skips one whose first line is commented out. */
const CERTIFICATE_BLOCK = /(?<=^\uFEFF?)-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----[^-]+-----END \1-----/gm;

/** `authority` is the content of the CA file, or null. Throws if it has no certificate. */
export function makeToken(name: string, authority: string | null): JoinToken {
	const first = authority === null ? null : firstCertificateIn(authority);
	if (authority !== null && first === null) {
		throw new Error('the CA file (--cacert, or ca.crt in --pki) must contain a certificate in PEM format');
	}
	return { name, secret: randomBytes(SECRET_BYTES), fingerprint: first === null ? null : fingerprintOf(first) };
}

export function writeToken({ name, secret, fingerprint }: JoinToken): string {
	return [name, Buffer.from(secret).toString('base64url'), ...(fingerprint === null ? [] : [fingerprint])].join(':');
}

/** Returns null if the token is malformed or truncated. */
export function readToken(text: string): JoinToken | null {
	const [, name = '', secret = '', fingerprint = null] = TEXT.exec(text.trim()) ?? [];
	return MEMBER_NAME.test(name) ? { name, secret: Buffer.from(secret, 'base64url'), fingerprint } : null;
}

/** The fingerprint covers only the first certificate, so a file with more gets a comment that authenticates them. */
export function withAuthorityMac(pem: string, token: JoinToken): string {
	const certificates = certificatesIn(pem);
	return certificates.length > 1 ? pem + macComment(certificates, token) : pem;
}

/** Returns the certificates in `pem` that the token authenticates, as PEM, or null if its fingerprint does not match. */
export function authorityMatching(pem: string, token: JoinToken): string | null {
	const all = certificatesIn(pem);
	const first = firstCertificateIn(pem);
	if (first === null || fingerprintOf(first) !== token.fingerprint) {
		return null;
	}
	return (pem.endsWith(macComment(all, token)) ? all : [first]).map((certificate) => certificate.toString()).join('');
}

function fingerprintOf({ raw }: X509Certificate): string {
	return createHash('sha256').update(raw).digest('base64url');
}

function macComment(certificates: readonly X509Certificate[], { secret }: JoinToken): string {
	const mac = createHmac('sha256', derive(secret, 'authority')).update(Buffer.concat(certificates.map(({ raw }) => raw)));
	return `\n# HMAC ${mac.digest('hex')}\n`;
}

/** Omits malformed certificates, which cannot be trust anchors. */
function certificatesIn(pem: string): readonly X509Certificate[] {
	return [...pem.matchAll(CERTIFICATE_BLOCK)].flatMap(([block]) => firstCertificateIn(block) ?? []);
}

/** OpenSSL chooses the certificate, so that every release computes the same fingerprint for a file. */
function firstCertificateIn(pem: string): X509Certificate | null {
	return orNull(() => new X509Certificate(pem));
}

/** Returns the proof that the new machine presents, and the proof's hash (`id`), which the cluster uses to look up the bundle. Both are hex. */
export function proofOf({ secret }: JoinToken): { readonly proof: string; readonly id: string } {
	const proof = derive(secret, 'proof');
	return { proof: proof.toString('hex'), id: createHash('sha256').update(proof).digest('hex') };
}

export function seal(bundle: JoinBundle, { secret }: JoinToken): string {
	const nonce = randomBytes(NONCE_BYTES);
	const cipher = createCipheriv(CIPHER, derive(secret, 'seal'), nonce);
	const sealed = Buffer.concat([cipher.update(JSON.stringify(bundle), 'utf8'), cipher.final()]);
	return Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString('base64');
}

/** Decrypts the output of `seal`. Returns null if `text` was not encrypted with this token. */
export function unseal(text: string, { secret }: JoinToken): JoinBundle | null {
	const bytes = Buffer.from(text, 'base64');
	try {
		const decipher = createDecipheriv(CIPHER, derive(secret, 'seal'), bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
		decipher.setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
		const opened = Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]);
		return JSON.parse(opened.toString('utf8')) as JoinBundle;
	} catch {
		return null;
	}
}

function derive(secret: Uint8Array, use: 'proof' | 'authority' | 'seal'): Buffer {
	return Buffer.from(hkdfSync('sha256', secret, new Uint8Array(0), `quorate join ${use}`, KEY_BYTES));
}
