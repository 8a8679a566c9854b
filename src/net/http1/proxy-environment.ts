/** Selects the proxy for an https URL from HTTPS_PROXY and NO_PROXY, by the rules of Go's HTTP client (golang.org/x/net/http/httpproxy). */
import { BlockList, isIP } from 'node:net';

type Environment = Readonly<Record<string, string | undefined>>;

const LOOPBACK = ['localhost', '127.0.0.0/8', '::1'];
const HTTPS_PORT = '443';
/** An IPv6 address can have a port only if it is in brackets. */
const HOST_AND_PORT = /^(\[.*\]|[^:]*):(\d+)$/;

/** Returns the proxy's URL, which is not validated, or null for a direct connection. Plaintext requests are never sent to a proxy. */
export function proxyFor(url: URL, environment: Environment): string | null {
	const proxy = environment['HTTPS_PROXY'] || environment['https_proxy'] || '';
	if (proxy === '' || url.protocol !== 'https:') {
		return null;
	}
	const exceptions = (environment['NO_PROXY'] || environment['no_proxy'] || '').toLowerCase().split(',');
	if ([...LOOPBACK, ...exceptions].some((exception) => matches(url, exception.trim()))) {
		return null;
	}
	return proxy.includes('://') ? proxy : `http://${proxy}`;
}

function matches(url: URL, exception: string): boolean {
	const [, pattern = exception, port = null] = HOST_AND_PORT.exec(exception) ?? [];
	if (pattern === '' || (port !== null && port !== (url.port || HTTPS_PORT))) {
		return false;
	}
	if (pattern === '*') {
		return true;
	}
	const host = withoutBrackets(url.hostname);
	if (isIP(host) !== 0) {
		return isInRange({ address: host, range: withoutBrackets(pattern) });
	}
	const domain = pattern.replace(/^\*\./, '.');
	return domain.startsWith('.') ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

/** `range` is an address or a CIDR block. Any other text matches nothing. */
function isInRange({ address, range }: Readonly<Record<'address' | 'range', string>>): boolean {
	const family = isIP(address) === 4 ? 'ipv4' : 'ipv6';
	const bitsMax = family === 'ipv4' ? 32 : 128;
	const [, network = range, bits = bitsMax] = /^(.*)\/(\d+)$/.exec(range) ?? [];
	if (isIP(network) !== isIP(address) || Number(bits) > bitsMax) {
		return false;
	}
	const block = new BlockList();
	block.addSubnet(network, Number(bits), family);
	return block.check(address, family);
}

function withoutBrackets(host: string): string {
	return host.replace(/^\[(.*)\]$/, '$1');
}
