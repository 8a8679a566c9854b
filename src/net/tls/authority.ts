/**
 * The certificate authority (CA) that `quorate pki` keeps in a directory. The directory holds ca.crt, ca.key, crl.pem, the list of issued
 * certificates (issued.jsonl), and a certificate and key for each member or client. Members also use this CA to renew certificates (--pki-dir).
 */
import { X509Certificate } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BoundedMap } from '../../base/bounded-map.ts';
import { MILLISECONDS_PER_DAY } from '../../base/duration.ts';
import { parseObject } from '../../base/json.ts';
import { isKeyOfCertificate } from '../trust/key-pair.ts';
import { normalizeSerial, readRevokedSerials } from '../trust/revocation-list.ts';
import { isForServers } from './certificate-rules.ts';
import { cleanPem, readPem } from './lenient-pem.ts';
import { isIssuedBy } from './trusted-issuers.ts';
import type { CertifiedKey, Validity } from './x509-library.ts';

export const AUTHORITY = 'ca';
export const REVOCATIONS = 'crl.pem';
const ISSUED = 'issued.jsonl';
/** Certificates are backdated to allow for clock skew. */
const BACKDATE_MILLISECONDS = 5 * 60_000;
const DAYS_PER_YEAR = 365;
const PRIVATE_FILE = 0o600;
/** The number of renewals that are cached. */
const RENEWED_MAX = 100;
const RENEWAL_SHARE = 1 / 3;
/** A peer may renew once less than this fraction of its certificate's lifetime is left. Exceeds RENEWAL_SHARE to allow for clock skew. */
const REMOTE_RENEWAL_SHARE = 1 / 2;

export interface Renewal {
	/** Defaults to the lifetime of the old certificate. */
	readonly years?: number;
	/** IP addresses and DNS names. Defaults to those of the old certificate. */
	readonly hosts?: readonly string[];
}

export function readAuthority(directory: string): CertifiedKey {
	return { certificate: readBlock(directory, `${AUTHORITY}.crt`), key: readBlock(directory, `${AUTHORITY}.key`) };
}

/** Throws if the key is not the CA's, because no member would accept a certificate that it signs. */
export function readSigningAuthority(directory: string): CertifiedKey {
	const authority = readAuthority(directory);
	if (!isKeyOfCertificate({ cert: authority.certificate, key: authority.key })) {
		throw new Error(`${join(directory, `${AUTHORITY}.key`)} is not the key of ${AUTHORITY}.crt`);
	}
	return authority;
}

export function validFor(years: number): Validity {
	return validityOf(years * DAYS_PER_YEAR * MILLISECONDS_PER_DAY);
}

function validityOf(milliseconds: number): Validity {
	const now = Date.now();
	return { notBefore: new Date(now - BACKDATE_MILLISECONDS), notAfter: new Date(now + milliseconds) };
}

/** Returns the first certificate or private key in the file, even if an editor has reformatted it. */
export function readBlock(directory: string, file: string): string {
	const path = join(directory, file);
	const label = file.endsWith('.key') ? 'PRIVATE KEY' : 'CERTIFICATE';
	const block = readPem(readFileSync(path)).find((each) => each.label.endsWith(label));
	if (block === undefined) {
		throw new Error(`${path} contains no PEM ${label.toLowerCase()}`);
	}
	if (block.isEncrypted) {
		throw new Error(`${path} must not be protected by a passphrase; remove it with: openssl pkey -in ${path} -out FILE`);
	}
	return block.text;
}

/** Records an issued certificate, so that all certificates issued to `name`, including renewals, can be revoked later. */
export function noteIssued(directory: string, name: string, certificate: string): void {
	const { serialNumber, validTo } = new X509Certificate(certificate);
	const line = JSON.stringify({ name, serial: normalizeSerial(serialNumber), until: new Date(validTo).toISOString() });
	appendFileSync(join(directory, ISSUED), `${line}\n`, { mode: PRIVATE_FILE });
}

/** Returns the serial numbers of all recorded certificates for the name. */
export function serialsOf(directory: string, name: string): readonly string[] {
	return readIssued(directory).flatMap((issued) => (issued.name === name ? [issued.serial] : []));
}

interface Issued {
	readonly name: string;
	readonly serial: string;
}

function readIssued(directory: string): readonly Issued[] {
	const path = join(directory, ISSUED);
	const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
	return lines.flatMap((line) => {
		// Skip the empty last line, and any line that was truncated because the disk was full.
		const { name, serial } = parseObject(line) ?? {};
		return typeof name === 'string' && typeof serial === 'string' ? [{ name, serial }] : [];
	});
}

export async function revokedSerials(directory: string): Promise<ReadonlySet<string>> {
	const path = join(directory, REVOCATIONS);
	return existsSync(path) ? readRevokedSerials(cleanPem(readFileSync(path))) : new Set();
}

/** Issues a new certificate for the same name and key. Throws if the old one is revoked or was not issued by this CA. */
export async function renew(directory: string, certificate: string, { years, hosts }: Renewal = {}): Promise<string> {
	const authority = readSigningAuthority(directory);
	const [root, old] = [new X509Certificate(authority.certificate), new X509Certificate(certificate)];
	if (!isIssuedBy(old, root)) {
		throw new Error(`the certificate was not issued by the CA in ${directory}`);
	}
	if ((await revokedSerials(directory)).has(normalizeSerial(old.serialNumber))) {
		throw new Error('the certificate is revoked; issue one with a new key');
	}
	const lifetime = Date.parse(old.validTo) - Date.parse(old.validFrom) - BACKDATE_MILLISECONDS;
	const wanted = years === undefined ? validityOf(lifetime) : validFor(years);
	// A certificate must not outlive its CA.
	const notAfter = new Date(Math.min(wanted.notAfter.getTime(), Date.parse(root.validTo)));
	if (notAfter.getTime() <= Date.parse(old.validTo)) {
		throw new Error(`the CA itself expires at ${new Date(root.validTo).toISOString()}; create a new CA`);
	}
	const { renewCertificate } = await loadLibrary();
	// The library gets only the certificate that was verified, because it could find another one in the caller's text.
	const made = await renewCertificate(authority, old.toString(), {
		notBefore: wanted.notBefore,
		notAfter,
		...(hosts === undefined ? {} : { hosts }),
		isClientOnly: !isForServers(old),
	});
	// Prefer the name recorded in issued.jsonl, because a proxy's certificate has no common name.
	const noted = readIssued(directory).findLast(({ serial }) => serial === normalizeSerial(old.serialNumber));
	noteIssued(directory, noted?.name ?? commonNameOf(old), made);
	return made;
}

export async function renewSelfSigned(certificate: string, keyFile: string): Promise<string> {
	const { renewCertificate } = await loadLibrary();
	const { validTo, validFrom } = new X509Certificate(certificate);
	const lifetime = Date.parse(validTo) - Date.parse(validFrom) - BACKDATE_MILLISECONDS;
	return renewCertificate({ certificate, key: readFileSync(keyFile, 'utf8') }, certificate, validityOf(lifetime));
}

/** True if less than `share` of the certificate's lifetime is left. `now` is in Unix milliseconds. */
export function isRenewalDue({ validFrom, validTo }: Pick<X509Certificate, 'validFrom' | 'validTo'>, now: number, share = RENEWAL_SHARE): boolean {
	const [from, to] = [Date.parse(validFrom), Date.parse(validTo)];
	return to - now < share * (to - from);
}

/**
 * Renews certificates for other members, using the CA on this machine. Only member certificates that are due for renewal are accepted. Results are
 * cached, so that a caller cannot fill the disk by repeating a request.
 */
export class MemberRenewals {
	readonly #directory: string;
	/** Keyed by the fingerprint of the old certificate, oldest first. */
	readonly #renewed = new BoundedMap<string, Promise<string>>(RENEWED_MAX);

	constructor(directory: string) {
		this.#directory = directory;
	}

	async renew(certificate: string): Promise<string> {
		const old = new X509Certificate(certificate);
		if (!isForServers(old)) {
			throw new Error('not a member certificate: it lacks the serverAuth key usage');
		}
		if (Date.parse(old.validTo) <= Date.now()) {
			throw new Error('the certificate has expired; renew it manually');
		}
		if (!isRenewalDue(old, Date.now(), REMOTE_RENEWAL_SHARE)) {
			throw new Error('the certificate has more than half of its lifetime left');
		}
		return this.#renewed.get(old.fingerprint256) ?? this.#renewOnce(old.fingerprint256, certificate);
	}

	async #renewOnce(key: string, certificate: string): Promise<string> {
		const renewal = renew(this.#directory, certificate);
		this.#renewed.set(key, renewal);
		try {
			return await renewal;
		} catch (error) {
			this.#renewed.delete(key);
			throw error;
		}
	}
}

function commonNameOf({ subject }: X509Certificate): string {
	return /^CN=(.*)$/m.exec(subject)?.[1] ?? '';
}

/** Loaded lazily, because the library is large and most members never need it. */
function loadLibrary(): Promise<typeof import('./x509-library.ts')> {
	return import('./x509-library.ts');
}
