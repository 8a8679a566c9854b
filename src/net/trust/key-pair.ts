/** Checks that a private key belongs to a certificate. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import { orNull } from '../../base/reason.ts';

/**
 * False if the key is not that of the first certificate. OpenSSL keeps one pair for each type of key, so createSecureContext accepts an RSA key
 * with an ECDSA certificate, and then presents no certificate. Missing and unreadable input is left to createSecureContext.
 */
export function isKeyOfCertificate({ cert, key }: Pick<SecureContextOptions, 'cert' | 'key'>): boolean {
	const pair = orNull(() => ({ certificate: new X509Certificate(cert as string | Buffer), privateKey: createPrivateKey(key as string | Buffer) }));
	return pair === null || pair.certificate.checkPrivateKey(pair.privateKey);
}
