/**
 * A TLS server that hands each connection to a callback once the handshake is complete and the client certificate, if required, has passed all
 * checks. A rejected connection is logged and closed before any data is read. HTTP is set up in net/listeners/listener.ts.
 */

import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer, type DetailedPeerCertificate, type Server, type TLSSocket } from 'node:tls';
import { canonicalAddress } from '../../base/ip-address.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { SYSTEM_LOOKUPS } from '../lookups.ts';
import type { TlsAcceptor } from '../protocol-sniffer.ts';
import { hasUnsupportedCurve, UNSUPPORTED_CURVE } from '../trust/curves.ts';
import { keepPresentedChains, takePresentedChain } from '../trust/presented-chain.ts';
import { refusalOfAddress, refusalOfChain, refusalOfPresented } from './certificate-rules.ts';
import { RefusalLog, type Refused } from './refusal-log.ts';
import type { LoadedTls, TlsMaterial } from './tls-material.ts';

export type AcceptAnonymous = (socket: TLSSocket, decline: () => void) => void;

export interface SecureServerOptions {
	/** Used in log lines. */
	readonly endpoint: 'client' | 'peer';
	/** ALPN protocols, in order of preference. */
	readonly protocols: readonly string[];
	/** Called for a connection that lacks a required client certificate. Must take over the connection or call `decline`. The default declines. */
	readonly acceptAnonymous?: AcceptAnonymous;
}

/** Node's default is 120 s. */
const HANDSHAKE_MILLISECONDS = 10_000;
/** Readable replacements for OpenSSL's error messages. */
const ERROR_MESSAGES: Readonly<Record<string, string>> = {
	ERR_SSL_HTTP_REQUEST: 'the client sent plaintext HTTP to a TLS port',
	ERR_SSL_WRONG_VERSION_NUMBER: 'the client did not send a TLS handshake',
	ERR_SSL_PACKET_LENGTH_TOO_LONG: 'the client did not send a TLS handshake',
	ERR_SSL_UNSUPPORTED_PROTOCOL: 'the TLS version is too old or not allowed',
	ERR_SSL_NO_SHARED_CIPHER: 'no cipher suite is supported by both sides',
	ERR_SSL_UNKNOWN_PROTOCOL: 'the client did not send a TLS handshake',
	ERR_TLS_HANDSHAKE_TIMEOUT: `the TLS handshake timed out after ${HANDSHAKE_MILLISECONDS / 1_000} s`,
};
const CONNECTION_RESET = 'ECONNRESET';
/** Node's code for the errors of OpenSSL that it has no name for, such as a short key. */
const UNSPECIFIED_CODE = 'UNSPECIFIED';

/** The returned server is not listening. `accept` may be called some time after the handshake, because DNS lookups may be needed. */
export function makeSecureServer(
	material: TlsMaterial,
	options: SecureServerOptions,
	ports: { readonly logger: Logger; readonly accept: (socket: TLSSocket) => void; readonly refused?: (refused: Refused) => void },
): Server {
	const refusals = new RefusalLog(ports.logger, options.endpoint);
	const report = (refused: Refused): void => {
		refusals.log(refused);
		ports.refused?.(refused);
	};
	let loaded = material.current();
	const server = createTlsServer(material, loaded, options);
	// Must run before Node's own listener, which starts the handshake.
	server.prependListener('connection', (socket: Socket) => {
		// Makes Node cache the address, which is otherwise unavailable after the connection closes.
		void socket.remoteAddress;
		// The TLS socket inherits this. A client that gives up during the handshake would otherwise hold the connection until the timeout.
		socket.allowHalfOpen = false;
		const now = material.current();
		if (now !== loaded) {
			loaded = now;
			server.setSecureContext(now.server);
		}
	});
	server.on('secureConnection', (socket) => {
		// Never removed, so that a socket error cannot become an uncaught exception. The server that takes over adds its own listener.
		socket.on('error', () => {});
		socket.allowHalfOpen = true;
		const refuse = (reason: string): void => {
			report({ ...clientOf(socket), reason });
			socket.destroy();
		};
		if (!material.settings.requiresCertificate) {
			ports.accept(socket);
			return;
		}
		const presented = takePresentedChain(socket);
		const check = async (): Promise<void> => {
			const refusal = await verifyClient(socket, presented, material, loaded).catch(
				(error) => `cannot read the client certificate: ${String(error)}`,
			);
			if (refusal !== null) {
				refuse(refusal);
			} else if (!socket.destroyed) {
				ports.accept(socket);
			}
		};
		if (presented.length === 0 && options.acceptAnonymous !== undefined) {
			options.acceptAnonymous(socket, () => void check());
		} else {
			void check();
		}
	});
	server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
		// A client that just disconnects, such as a load balancer's health check, is not logged.
		if (error.code !== CONNECTION_RESET) {
			report({ ...clientOf(socket), reason: ERROR_MESSAGES[error.code ?? ''] ?? reasonOf(error) });
		}
		socket.destroy();
	});
	return server;
}

/** Wraps a TLS server that is not listening, so that the protocol sniffer can hand connections to it. */
export function acceptorOf(server: Server, isTlsOnly: boolean): TlsAcceptor {
	return {
		isTlsOnly,
		begin: (socket) => void server.emit('connection', socket),
		expire: (socket) => void server.emit('tlsClientError', Object.assign(new Error('late'), { code: 'ERR_TLS_HANDSHAKE_TIMEOUT' }), socket),
	};
}

function createTlsServer({ settings }: TlsMaterial, loaded: LoadedTls, { protocols }: SecureServerOptions): Server {
	const server = createServer({
		...loaded.server,
		ALPNProtocols: [...protocols],
		requestCert: settings.requiresCertificate,
		// verifyClient decides, because Node would close a rejected connection without reporting why.
		rejectUnauthorized: false,
		handshakeTimeout: HANDSHAKE_MILLISECONDS,
	});
	if (settings.requiresCertificate && settings.crlFile !== '') {
		keepPresentedChains(server);
	}
	return server;
}

async function verifyClient(
	socket: TLSSocket,
	presented: readonly X509Certificate[],
	{ settings }: TlsMaterial,
	{ revoked, anchors }: LoadedTls,
): Promise<string | null> {
	const [certificate] = presented;
	if (certificate === undefined) {
		return 'the client certificate is missing';
	}
	if (hasUnsupportedCurve(certificate)) {
		return `the client certificate was rejected: ${UNSUPPORTED_CURVE}`;
	}
	const untrusted = socket.authorized ? null : anchors.refusalOf(presented, { usage: 'clientAuth', now: Date.now() });
	if (untrusted !== null) {
		const code = String(socket.authorizationError);
		return `the client certificate was rejected: ${code === UNSPECIFIED_CODE ? untrusted : `${code} (${untrusted})`}`;
	}
	// Unless OpenSSL has found a root, Node's search for the issuers may never end, because two CAs may have signed each other.
	const chain = socket.getPeerCertificate(socket.authorized) as DetailedPeerCertificate;
	const refusal = refusalOfPresented(presented, revoked) ?? refusalOfChain(chain, settings, revoked);
	const { remoteAddress } = socket;
	// Unix socket clients have no address.
	if (refusal !== null || !settings.checksAddress || remoteAddress === undefined) {
		return refusal;
	}
	return refusalOfAddress(certificate, remoteAddress, SYSTEM_LOOKUPS);
}

function clientOf(socket: TLSSocket): { readonly remote: string; readonly serverName: string } {
	const { remoteAddress = '', remotePort, servername } = socket;
	const address = canonicalAddress(remoteAddress);
	const host = address.includes(':') ? `[${address}]` : address;
	return { remote: remotePort === undefined ? host : `${host}:${remotePort}`, serverName: typeof servername === 'string' ? servername : '' };
}

function reasonOf(error: NodeJS.ErrnoException): string {
	return 'reason' in error && typeof error.reason === 'string' ? error.reason : error.message;
}
