/** Distinguishes TLS connections from plaintext ones, and provides the names that a client certificate proves. */
import type { TLSSocket } from 'node:tls';

/** Each function is called at most once, when its result is first needed. */
interface ClientNames {
	readonly own: () => string | null;
	readonly issuers: () => readonly string[];
}

/** The names do not come from the socket, because a closed socket has no certificate, and a request can be authorized after its client has left. */
const clientNames = new WeakMap<TLSSocket, ClientNames>();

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

/** Returns the common name in the client's verified certificate, or null if there is none. */
export function clientNameOf(socket: TLSSocket): string | null {
	return clientNames.get(socket)?.own() ?? null;
}

/** Returns the common names of the trusted CAs above the client's certificate, starting with its issuer. */
export function issuerNamesOf(socket: TLSSocket): readonly string[] {
	return clientNames.get(socket)?.issuers() ?? [];
}

export function setClientNames(socket: TLSSocket, { own, issuers }: ClientNames): void {
	clientNames.set(socket, { own: memoize(own), issuers: memoize(issuers) });
}

function memoize<T>(find: () => T): () => T {
	let found: { readonly value: T } | null = null;
	return () => {
		found ??= { value: find() };
		return found.value;
	};
}
