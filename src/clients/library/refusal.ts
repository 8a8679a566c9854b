/** Explains why a server has closed a connection before its first response. Usually, it has refused the client's certificate. */
import type { ConnectionOptions } from 'node:tls';

/** OpenSSL's messages for the TLS alerts with which a server refuses a client's certificate. */
const CERTIFICATE_ALERT = /alert ((?:bad|unsupported) certificate|certificate (?:required|revoked|expired|unknown)|unknown ca|access denied)/;

/** `failure` is null if the connection has closed without an error. Returns null if the error has another cause. */
export function explainRefusal(endpoint: string, { cert, pfx, secureContext }: ConnectionOptions, failure: Error | null): string | null {
	const hasCertificate = (cert ?? pfx ?? secureContext) !== undefined;
	if (failure === null || isReset(failure)) {
		const certificate = hasCertificate ? 'have refused the client certificate' : 'require a client certificate';
		return `the connection closed before the server responded; it may ${/^(https|unixs):/i.test(endpoint) ? certificate : 'require TLS'}`;
	}
	const [, alert] = CERTIFICATE_ALERT.exec(failure.message) ?? [];
	const refusal = hasCertificate ? 'refused the client certificate' : 'requires a client certificate';
	return alert === undefined ? null : `the server ${refusal} (TLS alert: ${alert})`;
}

/** Returns true if the connection was reset, which happens when the server closes it without reading all data. */
function isReset(failure: Error): boolean {
	return 'code' in failure && (failure.code === 'ECONNRESET' || failure.code === 'EPIPE');
}
