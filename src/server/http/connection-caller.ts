/** Identifies the remote end of a connection by its address and its certificate's common name. Authorization is in server/auth. */

export { secureSocketOf } from '../../net/tls/secure-socket.ts';

/** Strips the prefix that a dual-stack listener adds to IPv4 addresses, so that a client has the same address on every listener. */
export function addressOf({ remoteAddress = '' }: { readonly remoteAddress?: string | undefined }): string {
	return remoteAddress.replace(/^::ffff:/, '');
}

/** Returns the certificate's common name, or null if it is missing or empty. If there are several, the last one is used, as in Go. */
export function commonNameOf({ subject }: { readonly subject?: unknown }): string | null {
	const names = (subject as { readonly CN?: string | readonly string[] } | undefined)?.CN;
	const name = typeof names === 'string' ? names : names?.at(-1);
	return name === undefined || name === '' ? null : name;
}
