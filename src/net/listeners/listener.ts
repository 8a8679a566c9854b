/**
 * Builds every listener of a member and of the gRPC proxy. The caller states which services a listener serves. This file binds the URLs, and puts the
 * connection limits, TLS, and the host and origin guards in front of those services. test/tidy/listeners.test.ts rejects any other way to listen.
 */
import type { Server, Socket } from 'node:net';
import { hostname } from 'node:os';
import { must } from '../../base/assert.ts';
import type { AccessSettings } from '../../config/settings/access.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { bindUrls, boundUrl, isSecureUrl, urlsByAddress } from '../bind-url.ts';
import { type ConnectionGate, makeGatedServer } from '../connection-gate.ts';
import { ProtocolSniffer, type SnifferTargets, type TlsAcceptor } from '../protocol-sniffer.ts';
import type { Refused } from '../tls/refusal-log.ts';
import { type AcceptAnonymous, acceptorOf, makeSecureServer } from '../tls/secure-server.ts';
import { secureSocketOf } from '../tls/secure-socket.ts';
import type { TlsMaterial } from '../tls/tls-material.ts';
import { guardOrigins, type HttpService, type OnRefused } from './origin-guard.ts';
import { OriginRules, type PortKind } from './origin-rules.ts';

export interface ListenerServices {
	readonly grpc: boolean;
	readonly http: HttpService | null;
	/** Serves TLS clients that lack the required certificate. If null, they are rejected. */
	readonly withoutCertificate: ConditionalService | null;
}

export interface ConditionalService extends HttpService {
	/** Called for each connection, to decide whether it is served. */
	readonly admit: (decide: (isAdmitted: boolean) => void) => void;
}

export interface ListenerOptions {
	readonly kind: PortKind;
	/** The flag to name in error messages. */
	readonly option: string;
	/** An http and an https URL may share an address. Port 0 picks a free port. */
	readonly urls: readonly string[];
	readonly serves: ListenerServices;
	readonly access: AccessSettings;
	/** For https and unixs URLs. */
	readonly tls: TlsMaterial | null;
	/** Lets several threads or processes accept on one port. */
	readonly reusePort: boolean;
}

/** An HTTP/1.1 server that is handed its connections. */
export interface Http1Server {
	accept(socket: Socket): void;
	stopAccepting(): void;
	close(): Promise<void>;
}

/** What one HTTP/2 connection may reach. */
export interface Http2Services {
	readonly grpc: boolean;
	/** The rules for its gRPC calls. */
	readonly origins: OriginRules;
	/** Takes over each other stream as an HTTP/1.1 connection. It is null only if `grpc` is true. */
	readonly http: ((stream: Socket) => void) | null;
}

export interface ListenerPorts {
	/** Creates the server for a service that is already guarded. The listener closes that server. */
	readonly openHttp1: (service: HttpService) => Http1Server;
	/** If null, HTTP/2 connections are closed. */
	readonly acceptHttp2: ((socket: Socket, services: Http2Services) => void) | null;
	readonly gate: ConnectionGate;
	readonly logger: Logger;
	readonly requestRefused: OnRefused;
	readonly handshakeRefused?: ((refused: Refused) => void) | undefined;
	/** Called for each connection that the gate admits, before any TLS handshake. */
	readonly connected?: (socket: Socket) => void;
}

export interface Listener {
	/** The bound URLs, with their actual ports. */
	readonly urls: readonly string[];
	/** Rejects new connections. Requests in flight continue. */
	stopAccepting(): void;
	/** Also closes the HTTP/1.1 connections. HTTP/2 connections belong to the server behind `acceptHttp2`. */
	close(): Promise<void>;
}

const SNIFFER_LIMITS = { decideMilliseconds: 10_000, undecidedMax: 8_192 };

/** Rejects with a FatalError if any URL cannot be bound. In that case nothing is left open. */
export async function openListener(options: ListenerOptions, ports: ListenerPorts): Promise<Listener> {
	const { grpc, http, withoutCertificate } = options.serves;
	const origins = new OriginRules(options.access, hostname(), options.kind);
	const openGuarded = (service: HttpService | null): Http1Server | null =>
		service === null ? null : ports.openHttp1(guardOrigins(origins, service, ports.requestRefused));
	const http1 = openGuarded(http);
	const anonymous = openGuarded(withoutCertificate);
	const acceptAnonymous: AcceptAnonymous = (socket, decline) => {
		if (withoutCertificate === null || anonymous === null) {
			decline();
		} else {
			withoutCertificate.admit((isAdmitted) => (isAdmitted && !socket.destroyed ? anonymous.accept(socket) : decline()));
		}
	};
	const targets = targetsOf({ grpc, origins }, http1, ports);
	const sniffer = new ProtocolSniffer({ ...SNIFFER_LIMITS, silent: (socket) => ports.gate.silent(socket) }, targets);
	let bound: readonly BoundServer[] = [];
	const stopAccepting = (): void => {
		for (const { server } of bound) {
			server.close();
		}
		sniffer.close();
		http1?.stopAccepting();
		anonymous?.stopAccepting();
	};
	const close = async (): Promise<void> => {
		stopAccepting();
		await Promise.all([http1?.close(), anonymous?.close()]);
	};
	try {
		bound = await bindAddresses(options, { ...ports, sniffer, acceptAnonymous });
	} catch (error) {
		await close();
		throw error;
	}
	return { urls: bound.flatMap(({ urls }) => urls), stopAccepting, close };
}

/** Closes a connection if its protocol carries none of the listener's services. */
function targetsOf({ grpc, origins }: Omit<Http2Services, 'http'>, http1: Http1Server | null, { acceptHttp2, gate }: ListenerPorts): SnifferTargets {
	// Each stream counts toward the connection limits, because over HTTP/1.1 it would need its own connection.
	const acceptStream = (stream: Socket): void => {
		if (gate.admit(stream)) {
			http1?.accept(stream);
		}
	};
	return {
		http1: (socket) => (http1 === null ? void socket.destroy() : http1.accept(socket)),
		http2: (socket) => {
			// As in etcd, HTTP/2 without TLS carries only gRPC.
			const carriesHttp = http1 !== null && secureSocketOf(socket) !== null;
			if (acceptHttp2 !== null && (grpc || carriesHttp)) {
				acceptHttp2(socket, { grpc, origins, http: carriesHttp ? acceptStream : null });
			} else {
				socket.destroy();
			}
		},
	};
}

interface BoundServer {
	readonly server: Server;
	readonly urls: readonly string[];
}

interface AcceptPorts extends ListenerPorts {
	readonly sniffer: ProtocolSniffer;
	readonly acceptAnonymous: AcceptAnonymous;
}

async function bindAddresses(options: ListenerOptions, ports: AcceptPorts): Promise<readonly BoundServer[]> {
	const { option, reusePort } = options;
	const byAddress = new Map(urlsByAddress(options.urls).map((urls) => [urls[0], urls]));
	const urlsOf = new Map<Server, readonly string[]>();
	const servers = await bindUrls({ option, urls: [...byAddress.keys()], reusePort }, (url) => {
		const urls = must(byAddress.get(url), 'the URLs of the bound address');
		const tls = urls.some(isSecureUrl) ? makeTlsAcceptor({ ...options, urls }, ports) : null;
		const server = makeGatedServer(ports.gate, (socket) => {
			ports.connected?.(socket);
			ports.sniffer.accept(socket, tls);
		});
		urlsOf.set(server, urls);
		return server;
	});
	return servers.map((server) => {
		// A failed accept (EMFILE, for example) affects only one connection. The listener keeps running.
		server.on('error', () => {});
		return { server, urls: must(urlsOf.get(server), 'the URLs of a server').map((url) => boundUrl(server, url)) };
	});
}

function makeTlsAcceptor({ kind, urls, serves, tls }: ListenerOptions, ports: AcceptPorts): TlsAcceptor {
	const { acceptHttp2, acceptAnonymous, sniffer, logger, handshakeRefused = () => {} } = ports;
	// The ALPN preference order, as in etcd. h2 comes first, because gRPC requires it and all other requests also work over it.
	const protocols = [...(acceptHttp2 === null ? [] : ['h2']), ...(serves.http === null ? [] : ['http/1.1'])];
	const server = makeSecureServer(
		must(tls, 'certificates for an https URL'),
		{ endpoint: kind === 'peer' ? 'peer' : 'client', protocols, acceptAnonymous },
		{ logger, accept: (socket) => sniffer.accept(socket), refused: handshakeRefused },
	);
	return acceptorOf(server, urls.every(isSecureUrl));
}
