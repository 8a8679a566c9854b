/** Creates the files of a `quorate pki` directory (net/tls/authority.ts). No function overwrites a key or a certificate. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AUTHORITY, noteIssued, REVOCATIONS, validFor } from '../../net/tls/authority.ts';
import type { CertifiedKey } from '../../net/tls/x509-library.ts';

export interface CertificateOrder {
	readonly use: 'member' | 'client' | 'proxy';
	readonly name: string;
	readonly hosts: readonly string[];
	/** The validity period, or null for the default. */
	readonly years: number | null;
}

export const AUTHORITY_NAME = 'quorate CA';
/** The user with full access, and so the name of the administrator's certificate. */
export const ADMINISTRATOR = 'root';
export const PRIVATE_FILE = 0o600;
export const PRIVATE_DIRECTORY = 0o700;
export const PUBLIC_FILE = 0o644;
const AUTHORITY_YEARS = 10;
const CERTIFICATE_YEARS = 1;

/** Writes the CA's certificate, its key and an empty revocation list. */
export async function createAuthority(directory: string, { name, years }: Pick<CertificateOrder, 'name' | 'years'>): Promise<CertifiedKey> {
	const { makeAuthority } = await import('../../net/tls/x509-library.ts');
	const authority = await makeAuthority(name, validFor(years ?? AUTHORITY_YEARS));
	mkdirSync(directory, { recursive: true, mode: PRIVATE_DIRECTORY });
	writePair(directory, AUTHORITY, authority);
	await writeRevocations(directory, authority, new Set());
	return authority;
}

/** Writes nothing. */
export async function makeCertificate(authority: CertifiedKey, { use, name, hosts, years }: CertificateOrder): Promise<CertifiedKey> {
	const { issueCertificate } = await import('../../net/tls/x509-library.ts');
	const purposes = use === 'member' ? (['server', 'client'] as const) : (['client'] as const);
	const subject = { commonName: use === 'proxy' ? '' : name, isClientOnly: use !== 'member' };
	return issueCertificate(authority, { ...subject, hosts, purposes, ...validFor(years ?? CERTIFICATE_YEARS) });
}

export function saveCertificate(directory: string, name: string, issued: CertifiedKey): void {
	writePair(directory, name, issued);
	noteIssued(directory, name, issued.certificate);
}

export async function writeRevocations(directory: string, authority: CertifiedKey, serials: ReadonlySet<string>): Promise<void> {
	const { makeRevocationList } = await import('../../net/tls/x509-library.ts');
	writeFileSync(join(directory, REVOCATIONS), await makeRevocationList(authority, serials, validFor(1)), { mode: PUBLIC_FILE });
}

function writePair(directory: string, name: string, { certificate, key }: CertifiedKey): void {
	writeFileSync(join(directory, `${name}.key`), key, { mode: PRIVATE_FILE, flag: 'wx' });
	writeFileSync(join(directory, `${name}.crt`), certificate, { mode: PUBLIC_FILE, flag: 'wx' });
}
