/**
 * The CAs that an outgoing TLS connection trusts if none is configured: the system's CAs (as in Go), Node's bundled CAs, and NODE_EXTRA_CA_CERTS. On
 * Linux, SSL_CERT_FILE and SSL_CERT_DIR override the system's paths. Client certificates are never verified against this list.
 */
import { existsSync, readFileSync } from 'node:fs';
import tls, { type ConnectionOptions } from 'node:tls';

/** The CA bundle paths of Debian/Alpine, Red Hat, SUSE and macOS/BSD, in that order. */
const BUNDLES = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/ca-bundle.pem', '/etc/ssl/cert.pem'];
export const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

let loaded: readonly string[] | null = null;

/** Returns the CAs as PEM. The first call takes tens of milliseconds to read them, so avoid it unless TLS is in use. */
export function systemCas(): string[] {
	// Remove duplicates, ignoring whitespace. The sources overlap almost entirely, and every CA is parsed again for each connection.
	loaded ??= [...new Map(readCas().map((pem) => [pem.replace(/\s/g, ''), pem])).values()];
	return [...loaded];
}

/** Adds the default CAs to `options`, unless the options already name a CA or disable verification. */
export function withSystemCas<Options extends Pick<ConnectionOptions, 'ca' | 'rejectUnauthorized'>>(options: Options): Options {
	return options.ca !== undefined || options.rejectUnauthorized === false ? options : { ...options, ca: systemCas() };
}

function readCas(): readonly string[] {
	if (typeof tls.getCACertificates === 'function') {
		return [...tls.getCACertificates('default'), ...tls.getCACertificates('system')];
	}
	// The client library also runs on Node before 22.15, which cannot list the system's CAs.
	const { SSL_CERT_FILE: named, NODE_EXTRA_CA_CERTS: extra } = process.env;
	return [...tls.rootCertificates, ...certificatesIn(named || BUNDLES.find((path) => existsSync(path))), ...certificatesIn(extra)];
}

/** As in OpenSSL, an unreadable file is ignored. A handshake that needs one of its CAs fails with an unknown issuer error. */
function certificatesIn(path: string | undefined): readonly string[] {
	try {
		return path === undefined ? [] : (readFileSync(path, 'latin1').match(PEM_CERTIFICATE) ?? []);
	} catch {
		return [];
	}
}
