/** Parses a certificate that the other side of a connection has sent. */
import { X509Certificate } from 'node:crypto';
import { BoundedMap } from '../../base/bounded-map.ts';

const LINE = /.{1,64}/g;
const CACHED_CERTIFICATES_MAX = 256;
const CACHED_CHARACTERS_MAX = 8_192;

/** By their whole text, so a result is never that of another certificate. */
const parsed = new BoundedMap<string, X509Certificate>(CACHED_CERTIFICATES_MAX);

/**
 * Never pass DER to Node's constructor. It first searches its input for PEM text, and anyone can put the text of a trusted certificate into a field
 * of their own. The result would be a certificate whose key the sender does not hold.
 */
export function certificateFromDer(der: Buffer): X509Certificate {
	const lines = der.toString('base64').replace(LINE, '$&\n');
	return certificateFromPem(`-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`);
}

/**
 * Reuses recent results. A parsed certificate holds about 10 KiB outside the heap until the next full garbage collection, which an idle process
 * puts off for long, and a connection that is retried presents the same certificates several times per second.
 */
export function certificateFromPem(pem: string): X509Certificate {
	const certificate = parsed.get(pem) ?? new X509Certificate(pem);
	if (pem.length <= CACHED_CHARACTERS_MAX) {
		parsed.set(pem, certificate);
	}
	return certificate;
}
