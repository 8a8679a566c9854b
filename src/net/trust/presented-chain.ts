/**
 * The certificates that the other side has sent. Node's getPeerX509Certificate removes them from the connection, except for a client's leaf, so only
 * its first call returns them all.
 */
import type { X509Certificate } from 'node:crypto';
import type { Server, TLSSocket } from 'node:tls';

const chains = new WeakMap<TLSSocket, readonly X509Certificate[]>();

/** Returns the certificates in the order in which they were sent, and forgets them. OpenSSL limits them to 100 KiB in total. */
export function takePresentedChain(socket: TLSSocket): readonly X509Certificate[] {
	const chain = chains.get(socket) ?? readChain(socket);
	chains.delete(socket);
	return chain;
}

/**
 * If OpenSSL accepts a client's chain, Node makes the first call itself, which would hide a revoked intermediate CA. This reads the chain earlier.
 * `keylog` is the only event that exposes the socket during every handshake. Its key material is not used.
 */
export function keepPresentedChains(server: Server): void {
	const watched = new WeakSet<TLSSocket>();
	server.on('keylog', (_line, socket) => {
		if (!watched.has(socket)) {
			watched.add(socket);
			socket.prependOnceListener('secure', () => chains.set(socket, readChain(socket)));
		}
	});
}

function readChain(socket: TLSSocket): readonly X509Certificate[] {
	const chain: X509Certificate[] = [];
	for (let at = socket.getPeerX509Certificate(); at !== undefined; at = at.issuerCertificate) {
		chain.push(at);
	}
	return chain;
}
