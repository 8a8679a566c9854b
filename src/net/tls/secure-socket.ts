/** Distinguishes TLS connections from plaintext ones. */
import type { TLSSocket } from 'node:tls';

/** Returns the request's TLS socket, or null for plaintext. `socket` may be an HTTP/2 stream (server/transport/http2/stream-socket.ts). */
export function secureSocketOf(socket: object): TLSSocket | null {
	const carrier: unknown = 'carrier' in socket ? socket.carrier : socket;
	// Avoids `instanceof`: importing node:tls makes Node load its bundled certificates, and most members do not use TLS.
	return typeof carrier === 'object' && carrier !== null && 'encrypted' in carrier ? (carrier as TLSSocket) : null;
}
