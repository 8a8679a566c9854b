/** `quorate gateway`: a TCP proxy that forwards each client connection to a reachable member. It neither parses the traffic nor terminates TLS. */
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { FatalError } from '../../base/exit-codes.ts';
import { LISTEN_BACKLOG } from '../../base/limits.ts';
import { dualStackHost } from '../../net/bind-url.ts';
import { affordableConnections } from '../../net/descriptor-limit.ts';
import { enableKeepAlive } from '../../net/tcp-options.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { formatAddress, type HostPort, rejectSelfEndpoint } from '../address.ts';
import type { Target, Targets } from './targets.ts';

export interface GatewayOptions extends HostPort {
	readonly retryMilliseconds: number;
}

export interface Gateway {
	/** The address that was actually bound. */
	readonly address: string;
	close(): Promise<void>;
}

const CONNECT_MILLISECONDS = 5_000;
const CONNECTIONS_MAX = 262_144;
/** File descriptors per client: one for the client connection and one for the member connection. */
const DESCRIPTORS_EACH = 2;
const SOCKET_OPTIONS = { noDelay: true, allowHalfOpen: true } as const;

export async function openGateway({ host, port, retryMilliseconds }: GatewayOptions, targets: Targets, logger: Logger): Promise<Gateway> {
	await rejectSelfEndpoint('gateway', { host, port }, targets.all);
	const sockets = new Set<Socket>();
	const track = (socket: Socket): void => {
		enableKeepAlive(socket);
		sockets.add(socket);
		socket.once('close', () => sockets.delete(socket));
	};
	const note = (target: Target, reason: string | null): void => {
		if (targets.note(target, reason === null)) {
			const fields = { address: formatAddress(target), ...(reason === null ? {} : { reason, 'retry-ms': retryMilliseconds }) };
			logger.log(
				reason === null ? 'info' : 'warn',
				reason === null ? 'member is reachable again' : 'member is unreachable; using other members',
				fields,
			);
		}
	};
	const server = createServer(SOCKET_OPTIONS, (client) => {
		track(client);
		client.on('error', () => client.destroy());
		void dial(targets, note).then((member) => {
			if (member === null || client.destroyed) {
				client.destroy();
				member?.destroy();
				return;
			}
			track(member);
			join(client, member);
		});
	});
	server.maxConnections = affordableConnections(CONNECTIONS_MAX, DESCRIPTORS_EACH);
	await listen(server, { host, port });
	const timer = setInterval(() => {
		for (const target of targets.unreached) {
			void reach(target).then((outcome) => {
				if (typeof outcome !== 'string') {
					outcome.destroy();
					note(target, null);
				}
			});
		}
	}, retryMilliseconds);
	const bound = server.address() as AddressInfo;
	return {
		address: formatAddress({ host: host === '0.0.0.0' ? host : bound.address, port: bound.port }),
		close: async () => {
			clearInterval(timer);
			const closed = new Promise((resolve) => server.close(resolve));
			for (const socket of sockets) {
				socket.destroy();
			}
			await closed;
		},
	};
}

/** Returns null if no member is reachable. */
async function dial(targets: Targets, note: (target: Target, reason: string | null) => void): Promise<Socket | null> {
	const tried = new Set<Target>();
	for (let target = targets.next(tried); target !== null; target = targets.next(tried)) {
		tried.add(target);
		const outcome = await reach(target);
		note(target, typeof outcome === 'string' ? outcome : null);
		if (typeof outcome !== 'string') {
			return outcome;
		}
	}
	return null;
}

/** Resolves to a connected socket or an error message. */
function reach({ host, port }: HostPort): Promise<Socket | string> {
	return new Promise((resolve) => {
		const socket = connect({ host, port, ...SOCKET_OPTIONS });
		const timer = setTimeout(() => socket.destroy(new Error(`connection timed out after ${CONNECT_MILLISECONDS} ms`)), CONNECT_MILLISECONDS);
		socket.once('connect', () => {
			clearTimeout(timer);
			resolve(socket);
		});
		socket.on('error', (error) => {
			clearTimeout(timer);
			socket.destroy();
			resolve(error.message);
		});
	});
}

/** Pipes data in both directions. Either side may half-close. When one socket closes fully, the other is destroyed. */
function join(client: Socket, member: Socket): void {
	client.pipe(member);
	member.pipe(client);
	client.once('close', () => member.destroy());
	member.once('close', () => client.destroy());
}

function listen(server: Server, { host, port }: HostPort): Promise<void> {
	return new Promise((resolve, reject) => {
		// Once the server is listening, `reject` has no effect. Later errors (such as EMFILE) affect only a single accept and are ignored.
		server.on('error', (cause: NodeJS.ErrnoException) => {
			const message = `--listen-addr=${formatAddress({ host, port })}: cannot listen (${cause.code}): the address must be local and not in use`;
			reject(new FatalError('listen_failed', message, { cause }));
		});
		server.listen({ ...dualStackHost(host), port, exclusive: true, backlog: LISTEN_BACKLOG }, resolve);
	});
}
