/** Gives each IP address one spelling, so that addresses and URLs can be compared. Never derive an ID from the result: IDs depend on the given text. */

/** Returns an IPv6 address in the form of RFC 5952, and an IPv4-mapped one as plain IPv4. Returns any other text unchanged. */
export function canonicalAddress(address: string): string {
	const url = `http://[${address}]`;
	if (!/^[0-9a-f:.]+$/i.test(address) || !URL.canParse(url)) {
		return address;
	}
	const short = new URL(url).hostname.slice(1, -1);
	const mapped = /^::ffff:(\w+):(\w+)$/.exec(short);
	if (mapped === null) {
		return short;
	}
	const hextets = mapped.slice(1).map((hextet) => Number.parseInt(hextet, 16));
	return hextets.flatMap((hextet) => [hextet >> 8, hextet & 0xff]).join('.');
}

export function canonicalUrl(url: string): string {
	return url.replace(/^(https?:\/\/)\[([^\]]+)\]/, (_, scheme: string, address: string) => {
		const host = canonicalAddress(address);
		return host.includes(':') ? `${scheme}[${host}]` : `${scheme}${host}`;
	});
}

/** True if the lists have the same URLs, in any order. */
export function areSameUrls(urls: readonly string[], others: readonly string[]): boolean {
	return urls.map(canonicalUrl).sort().join() === others.map(canonicalUrl).sort().join();
}

export function hasCommonUrl(urls: readonly string[], others: readonly string[]): boolean {
	const known = new Set(others.map(canonicalUrl));
	return urls.some((url) => known.has(canonicalUrl(url)));
}
