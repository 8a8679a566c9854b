/** etcd's additional checks on a certificate signed by a trusted CA: revocation, allowed names, and whether it matches the remote address. */

import type { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';
import { canonicalAddress } from '../../base/ip-address.ts';
import type { TlsSettings } from '../../config/settings/tls.ts';
import { CHAIN_MAX } from '../trust/anchors.ts';
import { alternativeNames, isValidForHost, subjectAltNameOf } from '../trust/host-names.ts';
import { normalizeSerial } from '../trust/revocation-list.ts';
import { commonNameOf } from './secure-socket.ts';

/** DNS lookups through the system's resolver. */
export interface Lookups {
	addressesOf(name: string): Promise<readonly string[]>;
	namesOf(address: string): Promise<readonly string[]>;
}

export const NO_ALTERNATIVE_NAME = 'the certificate has no subject alternative name';
/** The organizational unit of a client certificate from `quorate pki`. Without it, the addresses that it lists would admit its holder as a peer. */
export const CLIENT_ONLY_UNIT = 'quorate client';
const SERVER_USAGE = '1.3.6.1.5.5.7.3.1';

export function isForServers({ keyUsage }: X509Certificate): boolean {
	return (keyUsage as readonly string[] | undefined)?.includes(SERVER_USAGE) === true;
}

export function isClientOnly({ subject = '' }: X509Certificate): boolean {
	return subject.split('\n').includes(`OU=${CLIENT_ONLY_UNIT}`);
}

/** Checks the allowed names. Returns the reason for rejecting the certificate, or null. Its curve must be supported (net/trust/curves.ts). */
export function refusalOfNames(
	leaf: X509Certificate,
	{ allowedNames, allowedHosts }: Pick<TlsSettings, 'allowedNames' | 'allowedHosts'>,
): string | null {
	const name = allowedNames.length === 0 ? null : (commonNameOf(leaf.toLegacyObject()) ?? '');
	if (name !== null && (name === '' || !allowedNames.includes(name))) {
		return `the certificate's common name ${JSON.stringify(name)} is not allowed`;
	}
	if (allowedHosts.length > 0 && !allowedHosts.some((host) => isValidForHost(leaf, host))) {
		return `the certificate matches none of the allowed host names; its names are: ${subjectAltNameOf(leaf) ?? 'none'}`;
	}
	return null;
}

export function refusalOfSerials(serials: readonly string[], revoked: ReadonlySet<string>): string | null {
	const serial = serials.map(normalizeSerial).find((each) => revoked.has(each));
	return serial === undefined ? null : `the certificate with serial number ${serial} is revoked`;
}

/** Returns the serial numbers in the chain of a dialed server. */
export function serialsOfChain(leaf: DetailedPeerCertificate): readonly string[] {
	const chain = new Set<DetailedPeerCertificate>();
	for (let at = leaf; at !== undefined && !chain.has(at) && chain.size < CHAIN_MAX; at = at.issuerCertificate) {
		chain.add(at);
	}
	return [...chain].map(({ serialNumber = '' }) => serialNumber);
}

/** Returns null if the certificate matches the address that the peer connects from. Otherwise returns the reason for rejecting it. */
export async function refusalOfAddress(certificate: X509Certificate, address: string, lookups: Lookups): Promise<string | null> {
	const { addresses, names } = alternativeNames(subjectAltNameOf(certificate) ?? '');
	if (addresses.length === 0 && names.length === 0) {
		return NO_ALTERNATIVE_NAME;
	}
	const unmapped = canonicalAddress(address);
	if (certificate.checkIP(unmapped) !== undefined || (names.length > 0 && (await isAddressOf(unmapped, names, lookups)))) {
		return null;
	}
	return `the certificate is valid for ${[...addresses, ...names].join(', ')}, not ${unmapped}`;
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
