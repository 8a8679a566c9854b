/** The certificates that a dialed server has sent. Listeners must not read them in this way (net/tls/server-handshake.ts). */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

/** Returns the certificates in the order in which they were sent. Node 24.21 removes them from the connection, so only the first call finds them. */
export function takePresentedChain(socket: TLSSocket): readonly X509Certificate[] {
	const chain: X509Certificate[] = [];
	for (let at = socket.getPeerX509Certificate(); at !== undefined; at = at.issuerCertificate) {
		chain.push(at);
	}
	return chain;
}
