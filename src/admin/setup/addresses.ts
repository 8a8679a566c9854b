/** Derives a new member's address options, and the hosts of its certificate, from the URLs that it advertises. */
import { isIP } from 'node:net';
import { canonicalAddress } from '../../base/ip-address.ts';
import { splitUrl } from '../../config/urls.ts';

export interface MemberAddresses {
	readonly name: string;
	readonly peerUrls: readonly string[];
	readonly clientUrls: readonly string[];
}

export const LOOPBACK_HOSTS: readonly string[] = ['localhost', '127.0.0.1', '::1'];

export function addressOptions({ name, peerUrls, clientUrls }: MemberAddresses): Readonly<Record<string, string>> {
	return {
		name,
		'initial-advertise-peer-urls': peerUrls.join(','),
		'listen-peer-urls': peerUrls.map(listenUrl).join(','),
		'advertise-client-urls': clientUrls.join(','),
		'listen-client-urls': clientUrls.map(listenUrl).join(','),
	};
}

export function certificateHosts({ peerUrls, clientUrls }: MemberAddresses): readonly string[] {
	return [...new Set([...hostsOf([...peerUrls, ...clientUrls]).map(canonicalAddress), ...LOOPBACK_HOSTS])];
}

/** Omits Unix sockets. An IPv6 address has no brackets. */
export function hostsOf(urls: readonly string[]): readonly string[] {
	return urls.flatMap((url) => splitUrl(url)?.host ?? []);
}

/** True for http://HOST:PORT and https://HOST:PORT. As in etcd, a name may end in a number, but digits and dots alone must be an IPv4 address. */
export function isNetworkUrl(url: string): boolean {
	const parts = splitUrl(url);
	return parts !== null && /^https?$/.test(parts.scheme) && (isIP(parts.host) !== 0 || !/^[\d.]+$/.test(parts.host));
}

/** Replaces the host of a URL. Returns a Unix socket unchanged. */
export function withHost(url: string, host: string): string {
	const parts = splitUrl(url);
	return parts === null ? url : `${parts.scheme}://${urlHost(host)}:${parts.port}`;
}

export function urlHost(host: string): string {
	return host.includes(':') ? `[${host}]` : host;
}

/** A listener cannot bind to a host name, so any name but localhost is replaced by 0.0.0.0, which stands for all IPv4 and IPv6 addresses. */
export function listenUrl(url: string): string {
	const [host = 'localhost'] = hostsOf([url]);
	return isIP(host) === 0 && host !== 'localhost' ? withHost(url, '0.0.0.0') : url;
}
