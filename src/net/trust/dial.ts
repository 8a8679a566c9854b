/** Makes outgoing TLS connections accept the server certificates that etcd's clients accept (anchors.ts). */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { type ConnectionOptions, connect, type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import { TrustAnchors } from './anchors.ts';
import { hasUnsupportedCurve } from './curves.ts';
import { checkDialedHost, isValidForHost } from './host-names.ts';
import { makeChainReader } from './presented-chain.ts';
import { withSystemCas } from './system-cas.ts';

/** The part of a TLS socket's native handle from which Node reads the result of the chain verification. */
interface Handle {
	verifyError?: () => Error | null;
}

/** Node suggests its option --use-system-ca, which has no effect if `ca` is set. */
const NODE_ADVICE = /; if the root CA is installed locally.*/;

/** Like `tls.connect`, with etcd's rules for the certificates in `ca`, and with the system's CAs if there are none. */
export function dialTls(options: ConnectionOptions): TLSSocket {
	const { servername = '', checkServerIdentity = checkDialedHost } = options;
	// A certificate can name an IP address, but the handshake's server name cannot be one (RFC 6066, section 3), and Node refuses it.
	if (isIP(servername) !== 0) {
		return dialTls({ ...options, servername: '', checkServerIdentity: (_, certificate) => checkServerIdentity(servername, certificate) });
	}
	const socket = connect(withDialDefaults(options));
	const host = options.checkServerIdentity === undefined ? options.servername || options.host || 'localhost' : null;
	useAnchors(socket, anchorsOf(options), host);
	return socket;
}

/** Node's own default for `rejectUnauthorized` comes from NODE_TLS_REJECT_UNAUTHORIZED, which would turn off an explicit `ca`. */
export function withDialDefaults(options: ConnectionOptions): ConnectionOptions {
	const { rejectUnauthorized, checkServerIdentity = checkDialedHost } = options;
	return { ...withSystemCas(options), rejectUnauthorized: rejectUnauthorized !== false, checkServerIdentity };
}

/** Returns null if OpenSSL's result is final. Only OpenSSL applies `crl`, and a `secureContext` overrides `ca`. */
export function anchorsOf({ ca, crl, secureContext, rejectUnauthorized }: ConnectionOptions): TrustAnchors | null {
	return ca === undefined || crl !== undefined || secureContext !== undefined || rejectUnauthorized === false ? null : new TrustAnchors(ca);
}

/**
 * Verifies the server's chain against `anchors` if OpenSSL rejects it. Must be called right after `tls.connect`. `host` is the name that Node will
 * look for in the certificate, or null if the caller identifies the server in another way.
 *
 * Node has no option for a custom verifier, so this supplies the result through the socket's handle. `rejectUnauthorized` stays on: Node still checks
 * the host name and sends no data to a rejected server, and a version of Node that ignored the replacement would reject the chain.
 */
export function useAnchors(socket: TLSSocket, anchors: TrustAnchors | null, host: string | null): void {
	if (anchors === null) {
		return;
	}
	// The listener runs again after a renegotiation, and must then see OpenSSL's new result.
	socket.prependListener('secure', () => {
		const { _handle: handle } = socket as { _handle?: Handle | null };
		if (!handle) {
			return;
		}
		delete handle.verifyError;
		Reflect.deleteProperty(socket, 'getPeerCertificate');
		const error = (handle as Handle).verifyError?.();
		// Node does not check the host name of a resumed session.
		if (!error || socket.isSessionReused()) {
			return;
		}
		const presented = readChain();
		// Node's check of the host name needs the certificates, which reading them may have removed from the connection.
		socket.getPeerCertificate = () => legacyChainOf(presented);
		const refusal = anchors.refusalOf(presented, { usage: 'serverAuth', now: Date.now() }) ?? refusalOfHost(presented[0], host);
		handle.verifyError = () =>
			refusal === null ? null : Object.assign(error, { message: `${error.message.replace(NODE_ADVICE, '')} (${refusal})` });
	});
	// Created last, because its recorder must run before the listener above.
	const readChain = makeChainReader(socket);
}

/** Node would also match the common name and partial wildcards, which Go does not. */
function refusalOfHost(leaf: X509Certificate | undefined, host: string | null): string | null {
	const isNamed = host === null || isIP(host) !== 0 || (leaf !== undefined && isValidForHost(leaf, host));
	return isNamed ? null : `no subject alternative name matches ${host}`;
}

/** Returns the chain in the form of getPeerCertificate, which is an empty object if there is no certificate. */
function legacyChainOf(presented: readonly X509Certificate[]): DetailedPeerCertificate {
	const chain = presented.filter((certificate) => !hasUnsupportedCurve(certificate)).map((certificate) => certificate.toLegacyObject());
	const [leaf = {}] = chain.map((certificate, i) => Object.assign(certificate, { issuerCertificate: chain[i + 1] }));
	return leaf as DetailedPeerCertificate;
}
