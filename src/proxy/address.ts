/** Helpers for host:port addresses. Also rejects a proxy that is its own endpoint, because it would forward requests in an endless loop. */

import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { FatalError } from '../base/exit-codes.ts';
import { canonicalAddress } from '../base/ip-address.ts';

export interface HostPort {
	/** A host name or IP address. IPv6 addresses have no brackets. */
	readonly host: string;
	readonly port: number;
}

/** The wildcard addresses. */
const ALL_ADDRESSES: readonly string[] = ['0.0.0.0', '::'];

export function formatAddress({ host, port }: HostPort): string {
	return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Throws if an endpoint resolves to the address that the proxy or gateway is about to listen on. */
export async function rejectSelfEndpoint(what: 'gateway' | 'proxy', listen: HostPort, endpoints: readonly HostPort[]): Promise<void> {
	const near = endpoints.filter(({ port }) => port === listen.port && port !== 0);
	const own = new Set(near.length === 0 ? [] : await ownAddresses(listen.host));
	for (const endpoint of near) {
		if ((await addressesOf(endpoint.host)).some((address) => own.has(address))) {
			throw new FatalError(
				'bad_config',
				`--endpoints=${formatAddress(endpoint)}: must not be the ${what} itself (--listen-addr=${formatAddress(listen)})`,
			);
		}
	}
}

async function ownAddresses(host: string): Promise<readonly string[]> {
	const named = await addressesOf(host);
	return named.some((address) => ALL_ADDRESSES.includes(address))
		? [...ALL_ADDRESSES, ...Object.values(networkInterfaces()).flatMap((each = []) => each.map(({ address }) => address))]
		: named;
}

async function addressesOf(host: string): Promise<readonly string[]> {
	try {
		return (await lookup(host, { all: true })).map(({ address }) => canonicalAddress(address));
	} catch {
		// Not an error: the name may become resolvable after startup.
		return [];
	}
}
