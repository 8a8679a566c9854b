/**
 * Remembers why a server's chain was rejected. Node leaks the CA certificates of each chain that it returns, and a member redials a peer with an
 * expired certificate several times per second, possibly for weeks. A refusal is therefore repeated for a while without reading the chain again.
 * An acceptance is never remembered.
 */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { BoundedMap } from '../../base/bounded-map.ts';

const REMEMBERED_MILLISECONDS = 60_000;
const SERVERS_MAX = 64;

const refusals = new BoundedMap<string, { readonly leaf: Buffer; readonly reason: string; readonly at: number }>(SERVERS_MAX);

/** `key` identifies the server and the rules. The TLS session contains the server's certificate, so a new certificate is verified at once. */
export function recentRefusal(key: string, socket: TLSSocket): string | null {
	const found = refusals.get(key);
	const isRecent = found !== undefined && performance.now() - found.at < REMEMBERED_MILLISECONDS;
	return isRecent && socket.getSession()?.includes(found.leaf) === true ? found.reason : null;
}

/** A certificate without a chain leaks nothing. It is not remembered, so that adding a missing chain takes effect at once. */
export function rememberRefusal(key: string, [leaf, ...chain]: readonly X509Certificate[], reason: string): void {
	if (leaf !== undefined && chain.length > 0) {
		refusals.set(key, { leaf: leaf.raw, reason, at: performance.now() });
	}
}
