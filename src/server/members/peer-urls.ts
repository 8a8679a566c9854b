/** Validates the peer URLs of a member to add or update. The rules and error texts are etcd's, because v2 clients see them. */

export type PeerUrls = { readonly ok: true; readonly urls: readonly string[] } | { readonly ok: false; readonly problem: string };

const SCHEMES: readonly string[] = ['http:', 'https:'];
const URLS_MAX = 16;

/** Returns the URLs sorted. */
export function parsePeerUrls(texts: readonly string[]): PeerUrls {
	if (texts.length === 0 || texts.length > URLS_MAX) {
		return { ok: false, problem: 'no valid URLs given' };
	}
	const urls = texts.map((text) => text.trim());
	for (const url of urls) {
		const problem = problemOf(url);
		if (problem !== null) {
			return { ok: false, problem };
		}
	}
	return { ok: true, urls: urls.sort() };
}

function problemOf(url: string): string | null {
	if (/^unixs?:\/\/[^?#\s,]+$/.test(url)) {
		return null;
	}
	const match = /^([A-Za-z][A-Za-z0-9+.-]*:)\/\/([^/?#\s]*)([^\s]*)$/.exec(url);
	if (match === null || !SCHEMES.includes(match[1] ?? '')) {
		return `URL scheme must be http, https, unix, or unixs: ${url}`;
	}
	// Node's parser rejects a host name that ends in a number, such as `etcd.2`, so it gets a placeholder for the name.
	const isParsable = URL.canParse(url.replace(/\/\/[\w.-]+:/, '//host:'));
	if (!/^(\[[0-9A-Fa-f:.]+\]|[^:@]+):\d{1,5}$/.test(match[2] ?? '') || !isParsable) {
		return `URL address does not have the form "host:port": ${url}`;
	}
	return match[3] === '' ? null : `URL must not contain a path: ${url}`;
}
