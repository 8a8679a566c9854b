/** Distinguishes TLS connections from plaintext ones, and provides the names that a client certificate proves. */
import type { TLSSocket } from 'node:tls';

const issuerNames = new WeakMap<TLSSocket, () => readonly string[]>();

/** Returns the request's TLS socket, or null for plaintext. `socket` may be an HTTP/2 stream (server/transport/http2/stream-socket.ts). */
export function secureSocketOf(socket: object): TLSSocket | null {
	const carrier: unknown = 'carrier' in socket ? socket.carrier : socket;
	// Avoids `instanceof`: importing node:tls makes Node load its bundled certificates, and most members do not use TLS.
	return typeof carrier === 'object' && carrier !== null && 'encrypted' in carrier ? (carrier as TLSSocket) : null;
}

/** Returns the certificate's common name, or null if it is missing or empty. If there are several, the last one is used, as in Go. */
export function commonNameOf({ subject }: { readonly subject?: unknown }): string | null {
	const names = (subject as { readonly CN?: string | readonly string[] } | undefined)?.CN;
	const name = typeof names === 'string' ? names : names?.at(-1);
	return name === undefined || name === '' ? null : name;
}

/** Returns the common names of the trusted CAs above the client's certificate, starting with its issuer. */
export function issuerNamesOf(socket: TLSSocket): readonly string[] {
	return issuerNames.get(socket)?.() ?? [];
}

/** `find` is called at most once, when the names are first needed. */
export function setIssuerNames(socket: TLSSocket, find: () => readonly string[]): void {
	let names: readonly string[] | null = null;
	issuerNames.set(socket, () => {
		names ??= find();
		return names;
	});
}
