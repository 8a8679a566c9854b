/**
 * The routes of the peer port: HTTP upgrades to Raft message streams, snapshots, RPCs between members, and the public routes that etcd's tools use.
 * Untrusted clients may be able to reach the port, so the sender is checked against the member list (roster.ts) before a request body is read.
 */

import { type IncomingHttpHeaders, type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Slot } from '../../base/brand.ts';
import { canonicalAddress } from '../../base/ip-address.ts';
import { reasonOf } from '../../base/reason.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { PeerEvents } from '../../protocol/interfaces/peer-links.ts';
import { CHANNEL, type Channel } from '../../protocol/messages.ts';
import { RESTORED_STATE_HEADER } from '../../state/members/restored-state.ts';
import { readBounded } from '../http1/client.ts';
import type { HttpService } from '../listeners/origin-guard.ts';
import { lowerMinimumRto } from '../tcp-options.ts';
import { PEER_PROTOCOL } from './link.ts';
import { MEMBERS_PATH, membersJson, V2_DISABLED_HEADER, V2_FORWARD_HEADER } from './members-page.ts';
import { RENEWAL_PATH, type Renew } from './renewals.ts';
import type { PeerRoster } from './roster.ts';
import { type MemberFiles, PEER_RPCS, type PeerRpc } from './rpcs.ts';

export const STREAM_PATHS: Readonly<Record<Channel, string>> = {
	[CHANNEL.control]: '/raft/stream/control',
	[CHANNEL.bulk]: '/raft/stream/bulk',
};
/** What a reverse connection (reverse/dialer.ts) carries. */
export type ReverseUse = Channel | 'http';
export const REVERSE_PATHS: Readonly<Record<ReverseUse, string>> = {
	[CHANNEL.control]: '/raft/reverse/control',
	[CHANNEL.bulk]: '/raft/reverse/bulk',
	http: '/raft/reverse/http',
};
export const SNAPSHOT_PATH = '/raft/snapshot';
export const SNAPSHOT_PREFIX_PATH = '/raft/snapshot/prefix';
export const SNAPSHOT_OFFSET_PATH = '/raft/snapshot/offset';
const REQUEST_BYTES_MAX = 64 * 2 ** 10;

type StreamKind = { readonly isReverse: false; readonly use: Channel } | { readonly isReverse: true; readonly use: ReverseUse };
/** An upgrade request from a verified member. */
export type StreamRequest = StreamKind & {
	readonly from: Slot;
	readonly headers: IncomingHttpHeaders;
	readonly socket: Duplex;
	readonly remote: string;
};

const STREAM_KINDS = new Map<string, StreamKind>([
	...Object.values(CHANNEL).map((use) => [STREAM_PATHS[use], { isReverse: false, use }] as const),
	...[...Object.values(CHANNEL), 'http' as const].map((use) => [REVERSE_PATHS[use], { isReverse: true, use }] as const),
]);

export interface PeerServerPorts extends MemberFiles {
	readonly roster: PeerRoster;
	readonly logger: Logger;
	/** The etcd API version that this member implements, such as 3.7.1. */
	readonly versionText: string;
	/** Describe this process in each response to an upgrade request. */
	readonly streamHeaders: Readonly<Record<string, string>>;
	/** Returns why the stream cannot be used now, or null if it can. */
	conflictOf(request: StreamRequest): string | null;
	stream(request: StreamRequest, head: Uint8Array): void;
	/** Handles an incoming snapshot or a query for its offset, and is responsible for sending the response. */
	snapshot(from: Slot, request: IncomingMessage, response: ServerResponse): void;
	/** Renews the certificates of other members. Null if this member has no CA. */
	readonly renew: Renew | null;
	readonly servesV2: boolean;
	readonly forwardsV2: boolean;
	/** Runs an RPC handler on the peer actor's executor. */
	dispatch(work: (events: PeerEvents) => void): void;
}

/** Rejected sockets are closed here. Upgraded sockets are passed to `ports.stream`, which takes ownership. */
export function servePeers(ports: PeerServerPorts): HttpService {
	return {
		handle: (request, response) => route(ports, request, response),
		handleUpgrade: (request, response, head) => {
			response.detachSocket(request.socket);
			upgrade(ports, request, request.socket, head);
		},
	};
}

function upgrade(ports: PeerServerPorts, request: IncomingMessage, socket: Duplex, head: Uint8Array): void {
	socket.on('error', () => {});
	const kind = STREAM_KINDS.get(request.url ?? '');
	if (kind === undefined) {
		refuseUpgrade(ports, socket, 404, 'no such stream');
		return;
	}
	if (request.headers.upgrade !== PEER_PROTOCOL) {
		refuseUpgrade(ports, socket, 400, `unsupported protocol: expected ${PEER_PROTOCOL}`);
		return;
	}
	const check = ports.roster.check(request.headers);
	if (!check.ok) {
		logRefusal(ports, request, check.reason);
		refuseUpgrade(ports, socket, check.status, check.reason);
		return;
	}
	const stream = { ...kind, from: check.from, headers: request.headers, socket, remote: remoteOf(request) };
	const conflict = ports.conflictOf(stream);
	if (conflict !== null) {
		refuseUpgrade(ports, socket, 409, conflict);
		return;
	}
	const aboutCaller = headerLines(ports.roster.headersAbout(String(request.headers['x-server-from'])));
	const lines = ['HTTP/1.1 101 Switching Protocols', 'Connection: Upgrade', `Upgrade: ${PEER_PROTOCOL}`, ...ownHeaderLines(ports), ...aboutCaller];
	socket.write(`${lines.join('\r\n')}\r\n\r\n`);
	lowerMinimumRto(socket);
	ports.stream(stream, head);
}

function refuseUpgrade(ports: PeerServerPorts, socket: Duplex, status: number, reason: string): void {
	const head = [`HTTP/1.1 ${status} ${STATUS_CODES[status]}`, 'Connection: close', 'Content-Type: text/plain; charset=utf-8'];
	const lines = [...head, `Content-Length: ${Buffer.byteLength(reason) + 1}`, ...ownHeaderLines(ports)];
	socket.end(`${lines.join('\r\n')}\r\n\r\n${reason}\n`, () => socket.destroy());
}

type PublicHandler = (ports: PeerServerPorts, request: IncomingMessage, response: ServerResponse) => void;
type MemberHandler = (ports: PeerServerPorts, from: Slot, request: IncomingMessage, response: ServerResponse) => void;

/** A route whose `method` is null accepts every method. */
export type PeerRoute = { readonly method: string | null; readonly path: string } & (
	| { readonly callers: 'anyone'; readonly handle: PublicHandler }
	| { readonly callers: 'members'; readonly handle: MemberHandler }
);

/** Everything that the peer port serves, except for the upgrades in STREAM_PATHS and REVERSE_PATHS. */
export const PEER_ROUTES: readonly PeerRoute[] = [
	...PEER_RPCS.map((rpc) => rpcRoute(rpc as PeerRpc<unknown, unknown>)),
	{ method: 'POST', path: SNAPSHOT_PATH, callers: 'members', handle: (ports, ...call) => ports.snapshot(...call) },
	{ method: 'POST', path: SNAPSHOT_PREFIX_PATH, callers: 'members', handle: (ports, ...call) => ports.snapshot(...call) },
	{ method: 'GET', path: SNAPSHOT_OFFSET_PATH, callers: 'members', handle: (ports, ...call) => ports.snapshot(...call) },
	{
		method: 'POST',
		path: RENEWAL_PATH,
		callers: 'members',
		handle: (ports, _from, request, response) => void serveRenewal(ports, request, response),
	},
	{ method: 'GET', path: MEMBERS_PATH, callers: 'anyone', handle: serveMembers },
	{ method: 'GET', path: '/version', callers: 'anyone', handle: serveVersion },
	{ method: null, path: '/raft/probing', callers: 'anyone', handle: serveProbe },
	// Always false: only etcd members call this route, and they cannot join this cluster. quorate reports its own downgrades in Maintenance.Status.
	{ method: 'GET', path: '/downgrade/enabled', callers: 'anyone', handle: (_ports, _request, response) => respondText(response, 'false') },
];

function rpcRoute<Input, Output>({ method, path, subject, keepsConnection, read, handle }: PeerRpc<Input, Output>): PeerRoute {
	const serve = async (ports: PeerServerPorts, from: Slot, request: IncomingMessage, response: ServerResponse): Promise<void> => {
		const body = await readBody(request);
		const input = body === null ? null : read(body, request.headers);
		if (input === null) {
			refuse(request, response, 400, `malformed request for ${subject}`);
			return;
		}
		const respond = (output: Output): void => {
			const json = typeof output === 'string' ? output : JSON.stringify(output);
			if (keepsConnection) {
				response.writeHead(200, { 'Content-Type': 'application/json' }).end(json);
			} else {
				respondJson(response, json);
			}
		};
		ports.dispatch((events) => handle(events, input, respond, from, ports));
	};
	return { method, path, callers: 'members', handle: (...call) => void serve(...call) };
}

/** Neither request nor response is secret: a certificate is useless without its private key. */
async function serveRenewal(ports: PeerServerPorts, request: IncomingMessage, response: ServerResponse): Promise<void> {
	const certificate = await readBody(request);
	if (ports.renew === null || certificate === null) {
		refuse(request, response, 404, 'this member cannot renew certificates: --pki-dir is not set');
		return;
	}
	try {
		const renewed = await ports.renew(certificate);
		ports.logger.log('info', 'renewed the certificate of a remote peer', { 'remote-peer-id': String(request.headers['x-server-from'] ?? '') });
		respondText(response, renewed);
	} catch (error) {
		refuse(request, response, 403, reasonOf(error));
	}
}

/** Returns null if the body is too large or truncated. */
async function readBody(request: AsyncIterable<Uint8Array>): Promise<string | null> {
	const body = await readBounded(request, { bytesMax: REQUEST_BYTES_MAX }).catch(() => null);
	return body?.toString('utf8') ?? null;
}

function route(ports: PeerServerPorts, request: IncomingMessage, response: ServerResponse): void {
	const { roster } = ports;
	if (roster.clusterId !== null) {
		response.setHeader('X-Etcd-Cluster-ID', roster.clusterId);
	}
	const found = PEER_ROUTES.find(({ method, path }) => path === request.url && (method === null || method === request.method));
	if (found === undefined) {
		refuse(request, response, 404, '404 page not found');
	} else if (found.callers === 'anyone') {
		found.handle(ports, request, response);
	} else {
		const check = roster.check(request.headers);
		if (check.ok) {
			found.handle(ports, check.from, request, response);
		} else {
			logRefusal(ports, request, check.reason);
			refuse(request, response, check.status, check.reason);
		}
	}
}

function serveVersion({ versionText }: PeerServerPorts, _request: IncomingMessage, response: ServerResponse): void {
	const cluster = versionText.replace(/^(\d+\.\d+).*$/, '$1.0');
	respondJson(response, JSON.stringify({ etcdserver: versionText, etcdcluster: cluster }));
}

function serveProbe(_ports: PeerServerPorts, _request: IncomingMessage, response: ServerResponse): void {
	respondText(response, `${JSON.stringify({ OK: true, Now: new Date().toISOString() })}\n`);
}

function serveMembers({ roster, servesV2, forwardsV2 }: PeerServerPorts, request: IncomingMessage, response: ServerResponse): void {
	if (roster.clusterId === null) {
		refuse(request, response, 503, 'this member does not know its cluster yet');
		return;
	}
	if (!servesV2) {
		response.setHeader(V2_DISABLED_HEADER, 'true');
	}
	if (forwardsV2) {
		response.setHeader(V2_FORWARD_HEADER, 'true');
	}
	if (roster.restoredState !== undefined) {
		response.setHeader(RESTORED_STATE_HEADER, roster.restoredState);
	}
	respondJson(response, membersJson(roster));
}

/** Responds with one line of text. Also closes the connection, because the rest of the request body will not be read. */
export function refuse(request: IncomingMessage, response: ServerResponse, status: number, reason: string): void {
	response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8', Connection: 'close' });
	response.end(`${reason}\n`, () => request.destroy());
}

function respondJson(response: ServerResponse, json: string): void {
	response.writeHead(200, { 'Content-Type': 'application/json', Connection: 'close' });
	response.end(`${json}\n`);
}

function respondText(response: ServerResponse, text: string): void {
	response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8', Connection: 'close' }).end(text);
}

function ownHeaderLines(ports: PeerServerPorts): string[] {
	const { clusterId, selfId } = ports.roster;
	const lines = [...headerLines(ports.streamHeaders), `X-Server-From: ${selfId}`, `X-Server-Version: ${ports.versionText}`];
	return clusterId === null ? lines : [...lines, `X-Etcd-Cluster-ID: ${clusterId}`];
}

function headerLines(headers: Readonly<Record<string, string>>): string[] {
	return Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
}

function logRefusal(ports: PeerServerPorts, request: IncomingMessage, reason: string): void {
	ports.logger.log('warn', 'rejected a request from a peer', { remote: remoteOf(request), path: request.url ?? '', reason });
}

function remoteOf({ socket }: IncomingMessage): string {
	return canonicalAddress(socket.remoteAddress ?? '');
}
