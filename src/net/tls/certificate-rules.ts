/** etcd's additional checks on a certificate signed by a trusted CA: revocation, allowed names, and whether it matches the remote address. */

import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { DetailedPeerCertificate } from 'node:tls';
import { canonicalAddress } from '../../base/ip-address.ts';
import type { TlsSettings } from '../../config/settings/tls.ts';
import { CHAIN_MAX } from '../trust/anchors.ts';

/** DNS lookups through the system's resolver. */
export interface Lookups {
	addressesOf(name: string): Promise<readonly string[]>;
	namesOf(address: string): Promise<readonly string[]>;
}

export interface AlternativeNames {
	readonly addresses: readonly string[];
	readonly names: readonly string[];
}

export const NO_ALTERNATIVE_NAME = 'the certificate has no subject alternative name';
/** Matches one entry of Node's `subjectAltName` string. Values with unusual characters are quoted as JSON. */
const ENTRY = /(?:^|, )([A-Za-z ]+):("(?:[^"\\]|\\.)*"|[^",]*)/gy;

/** Checks revocation and allowed names. Returns the reason for rejecting the chain, or null if it passes. */
export function refusalOfChain(
	chain: DetailedPeerCertificate,
	rules: Pick<TlsSettings, 'allowedNames' | 'allowedHosts'>,
	revoked: ReadonlySet<string>,
): string | null {
	const revokedOne = revoked.size === 0 ? null : findRevoked(chain, revoked);
	if (revokedOne !== null) {
		return revokedMessage(revokedOne);
	}
	const { allowedNames, allowedHosts } = rules;
	const commonNames = [chain.subject?.CN ?? []].flat();
	if (allowedNames.length > 0 && !commonNames.some((name) => allowedNames.includes(name))) {
		return `the certificate's common name ${JSON.stringify(commonNames.join())} is not allowed`;
	}
	const leaf = allowedHosts.length > 0 ? new X509Certificate(chain.raw) : null;
	if (leaf !== null && !allowedHosts.some((host) => isValidForHost(leaf, host))) {
		return `the certificate matches none of the allowed host names; its names are: ${leaf.subjectAltName ?? 'none'}`;
	}
	return null;
}

/** As in etcd, every certificate that a client has sent counts, even one that is not needed for the chain. */
export function refusalOfPresented(presented: readonly X509Certificate[], revoked: ReadonlySet<string>): string | null {
	const serial = presented.map(({ serialNumber }) => normalizeSerial(serialNumber)).find((each) => revoked.has(each));
	return serial === undefined ? null : revokedMessage(serial);
}

/** Returns null if the certificate matches the address that the peer connects from. Otherwise returns the reason for rejecting it. */
export async function refusalOfAddress(certificate: X509Certificate, address: string, lookups: Lookups): Promise<string | null> {
	const { addresses, names } = alternativeNames(certificate.subjectAltName ?? '');
	if (addresses.length === 0 && names.length === 0) {
		return NO_ALTERNATIVE_NAME;
	}
	const unmapped = canonicalAddress(address);
	if (certificate.checkIP(unmapped) !== undefined || (names.length > 0 && (await isAddressOf(unmapped, names, lookups)))) {
		return null;
	}
	return `the certificate is valid for ${[...addresses, ...names].join(', ')}, not ${unmapped}`;
}

/** Parses Node's `subjectAltName` string. */
export function alternativeNames(text: string): AlternativeNames {
	const addresses: string[] = [];
	const names: string[] = [];
	for (const [, kind, value = ''] of text.matchAll(ENTRY)) {
		// Skip quoted values. They contain characters that are invalid in an address or DNS name.
		if (kind === 'IP Address' && !value.startsWith('"')) {
			addresses.push(value);
		} else if (kind === 'DNS' && !value.startsWith('"')) {
			names.push(value);
		}
	}
	return { addresses, names };
}

/** Normalizes a serial number to uppercase hex without leading zeros. */
export function normalizeSerial(hex: string): string {
	return hex.toUpperCase().replace(/^0+(?=.)/, '');
}

/** Only subject alternative names count, not the common name. */
export function isValidForHost(certificate: X509Certificate, host: string): boolean {
	return isIP(host) === 0 ? certificate.checkHost(host, { subject: 'never' }) !== undefined : certificate.checkIP(host) !== undefined;
}

async function isAddressOf(address: string, names: readonly string[], lookups: Lookups): Promise<boolean> {
	const wildcards = names.filter((name) => name.startsWith('*.')).map((name) => name.slice(1));
	const whole = names.filter((name) => !name.startsWith('*.'));
	const found = await Promise.all(whole.map((name) => lookups.addressesOf(name)));
	if (found.flat().map(canonicalAddress).includes(address)) {
		return true;
	}
	const reverse = (await lookups.namesOf(address)).map((name) => name.replace(/\.$/, ''));
	return reverse.some((name) => whole.includes(name) || wildcards.some((wildcard) => name.endsWith(wildcard)));
}

function findRevoked(chain: DetailedPeerCertificate, revoked: ReadonlySet<string>): string | null {
	let at: DetailedPeerCertificate | undefined = chain;
	for (let depth = 0; at !== undefined && depth < CHAIN_MAX; depth++) {
		const serial = normalizeSerial(at.serialNumber ?? '');
		if (revoked.has(serial)) {
			return serial;
		}
		const next: DetailedPeerCertificate | undefined = at.issuerCertificate;
		at = next === at ? undefined : next;
	}
	return null;
}

function revokedMessage(serial: string): string {
	return `the certificate with serial number ${serial} is revoked`;
}
