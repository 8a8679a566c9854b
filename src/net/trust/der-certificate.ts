/** Parses a certificate that the other side of a connection has sent. */
import { X509Certificate } from 'node:crypto';

const LINE = /.{1,64}/g;

/**
 * Never pass DER to Node's constructor. It first searches its input for PEM text, and anyone can put the text of a trusted certificate into a field
 * of their own. The result would be a certificate whose key the sender does not hold.
 */
export function certificateFromDer(der: Buffer): X509Certificate {
	const lines = der.toString('base64').replace(LINE, '$&\n');
	return new X509Certificate(`-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`);
}
