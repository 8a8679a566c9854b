/**
 * Binds a listen URL, the same way for every listener: what localhost means, what a unix socket needs, and what is said when it cannot be. Not what
 * is served there.
 */
import { lstatSync, rmSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { FatalError } from '../base/exit-codes.ts';
import { LISTEN_BACKLOG } from '../base/limits.ts';

export interface BindOptions {
	/** For the message: --listen-client-urls. */
	readonly option: string;
	/** http://host:port or https://host:port, where port 0 takes a free one (tests); unix://path or unixs://path. */
	readonly url: string;
	/** Several lanes accept on one port. */
	readonly reusePort: boolean;
}

type Address = { readonly host: string; readonly port: number } | { readonly path: string };

const UNIX = /^unixs?:\/\//;

/** A listening server for each address; localhost is 127.0.0.1, and ::1 on the same port where the machine has it. */
export async function bindUrl<S extends Server>(options: BindOptions, make: (url: string) => S): Promise<readonly S[]> {
	const { url } = options;
	if (UNIX.test(url)) {
		return [await bindPath(options, url.replace(UNIX, ''), make)];
	}
	const { host, port } = placeOf(new URL(url));
	if (host !== 'localhost') {
		return [await bind(options, { host, port }, make(url))];
	}
	const first = await bind(options, { host: '127.0.0.1', port }, make(url));
	try {
		return [first, await bind(options, { host: '::1', port: boundPort(first) }, make(url))];
	} catch (error) {
		if (error instanceof FatalError && isOneOf(error.cause, ['EADDRNOTAVAIL', 'EAFNOSUPPORT'])) {
			return [first];
		}
		first.close();
		throw error;
	}
}

/** All of them, or none. */
export async function bindUrls<S extends Server>(
	options: Omit<BindOptions, 'url'> & { readonly urls: readonly string[] },
	make: (url: string) => S,
): Promise<readonly S[]> {
	const servers: S[] = [];
	try {
		for (const url of options.urls) {
			servers.push(...(await bindUrl({ ...options, url }, make)));
		}
	} catch (error) {
		for (const server of servers) {
			server.close();
		}
		throw error;
	}
	return servers;
}

export interface PortClaim {
	readonly option: string;
	readonly urls: readonly string[];
}

export function clientClaimsOf(
	urls: Readonly<Record<'listenClientUrls' | 'listenClientHttpUrls' | 'listenMetricsUrls', readonly string[]>>,
): PortClaim[] {
	const addressesOf = (all: readonly string[]): readonly string[] => urlsByAddress(all).map(([first]) => first);
	return [
		{ option: '--listen-client-urls', urls: addressesOf(urls.listenClientUrls) },
		{ option: '--listen-client-http-urls', urls: addressesOf(urls.listenClientHttpUrls) },
		{ option: '--listen-metrics-urls', urls: addressesOf(urls.listenMetricsUrls) },
	];
}

/**
 * Binds every address that this member will serve once, alone, and lets them go: a port that is taken is told before the data directory is
 * touched. And lanes that accept with reusePort would else share a port with another process without a word: the kernel lets any process of the
 * same user join.
 * shared: other processes may listen there too (--socket-reuse-port). All are held until the last is bound, so that two options that name one
 * port are found out too. A client that comes meanwhile is sent away: a server closes only when its last connection has.
 */
export async function claimPorts(shared: boolean, claims: readonly PortClaim[]): Promise<void> {
	const held = [];
	try {
		for (const claim of claims) {
			held.push(...(await bindUrls({ ...claim, reusePort: shared }, () => createServer((socket) => socket.destroy()))));
		}
	} finally {
		await Promise.all(held.map((server) => new Promise((resolve) => server.close(resolve))));
	}
}

/** URLs by the address that they name, in the order given: an http and an https URL of one address are one listener, as in etcd. */
export function urlsByAddress(urls: readonly string[]): readonly (readonly [string, ...string[]])[] {
	const found = new Map<string, [string, ...string[]]>();
	for (const url of urls) {
		const address = UNIX.test(url) ? url.replace(UNIX, '') : `${new URL(url).hostname}:${portOf(new URL(url))}`;
		const others = found.get(address);
		if (others === undefined) {
			found.set(address, [url]);
		} else {
			others.push(url);
		}
	}
	return [...found.values()];
}

/** Only Linux balances connections among the listeners of a port. A unix socket has one listener, and port 0 would give each worker another port. */
export function isSharedByWorkers(url: string): boolean {
	return process.platform === 'linux' && !UNIX.test(url) && new URL(url).port !== '0';
}

/** Whether what is spoken there is TLS. */
export function isSecureUrl(url: string): boolean {
	return url.startsWith('https:') || url.startsWith('unixs:');
}

/** Where it listens, with the real port. url: what was bound. */
export function boundUrl(server: Server, url: string): string {
	const address = server.address();
	if (typeof address !== 'object' || address === null) {
		return url;
	}
	return `${new URL(url).protocol}//${address.address.includes(':') ? `[${address.address}]` : address.address}:${address.port}`;
}

/** As sockets want it: the URL class puts an IPv6 address in brackets. */
export function placeOf(url: URL): { readonly host: string; readonly port: number } {
	return { host: url.hostname.replace(/^\[(.*)\]$/, '$1'), port: portOf(url) };
}

/** The URL class leaves out the scheme's own port. */
function portOf({ port, protocol }: URL): number {
	if (port !== '') {
		return Number(port);
	}
	return protocol === 'https:' ? 443 : 80;
}

function boundPort(server: Server): number {
	const address = server.address();
	return typeof address === 'object' && address !== null ? address.port : 0;
}

/** A socket that a killed process has left behind is in the way, and nobody answers on it: it is taken away. A file of another kind is somebody's. */
async function bindPath<S extends Server>(options: BindOptions, path: string, make: (url: string) => S): Promise<S> {
	try {
		return await bind(options, { path }, make(options.url));
	} catch (error) {
		if (!(error instanceof FatalError && isOneOf(error.cause, ['EADDRINUSE'])) || !lstatSync(path).isSocket() || !(await isDead(path))) {
			throw error;
		}
	}
	rmSync(path, { force: true });
	return bind(options, { path }, make(options.url));
}

function isDead(path: string): Promise<boolean> {
	return new Promise((resolve) => {
		const socket = connect({ path });
		socket.once('connect', () => {
			socket.destroy();
			resolve(false);
		});
		socket.once('error', (error) => resolve(isOneOf(error, ['ECONNREFUSED'])));
	});
}

function bind<S extends Server>(options: BindOptions, address: Address, server: S): Promise<S> {
	const { option, url } = options;
	// Lanes share ports, not files.
	const reusePort = 'port' in address && options.reusePort;
	return new Promise((resolve, reject) => {
		const onError = (cause: NodeJS.ErrnoException): void => {
			const where = 'path' in address ? address.path : `${address.host} port ${address.port}`;
			const rule = 'path' in address ? 'the file must be in a directory of ours, and free' : "the address must be this machine's, and free";
			reject(new FatalError('listen_failed', `${option}: "${url}" cannot be bound (${cause.code ?? cause.message} at ${where}): ${rule}`, { cause }));
		};
		server.once('error', onError);
		server.listen({ ...address, exclusive: true, reusePort, backlog: LISTEN_BACKLOG }, () => {
			server.off('error', onError);
			resolve(server);
		});
	});
}

function isOneOf(cause: unknown, codes: readonly string[]): boolean {
	return cause instanceof Error && 'code' in cause && typeof cause.code === 'string' && codes.includes(cause.code);
}
