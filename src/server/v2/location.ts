/**
 * Parses a request target like Go's net/http: the path is decoded to bytes and cleaned, and the query stays raw. A path that is not canonical is
 * redirected with 301. Strings in this file have one character per byte (latin1).
 */

export type Location =
	| { readonly kind: 'path'; readonly path: string; readonly query: string }
	| { readonly kind: 'redirect'; readonly to: string }
	/** The path has a malformed escape. Go rejects this before any handler runs. */
	| { readonly kind: 'malformed' };

type Unescaped = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly cause: string };

const ESCAPE = /%([0-9a-fA-F]{2})?/g;

/** `target` is the request target as node:http provides it, with one character per byte. */
export function locate(target: string): Location {
	const origin = /^https?:\/\/[^/?]*/i.exec(target)?.[0] ?? '';
	const rest = target.slice(origin.length);
	const mark = rest.indexOf('?');
	const raw = mark === -1 ? rest : rest.slice(0, mark);
	const query = mark === -1 ? '' : rest.slice(mark + 1);
	const path = unescapeUrl(raw, { plusIsSpace: false });
	if (!path.ok) {
		return { kind: 'malformed' };
	}
	const clean = cleanPath(path.text);
	if (clean !== path.text) {
		return { kind: 'redirect', to: escapePath(clean) + (mark === -1 || query === '' ? '' : `?${query}`) };
	}
	return { kind: 'path', path: clean, query };
}

/** Go's cleanPath: resolves empty, "." and ".." components, and keeps a trailing slash. Node's path.normalize can take quadratic time. */
function cleanPath(path: string): string {
	const names: string[] = [];
	for (const name of path.split('/')) {
		if (name === '..') {
			names.pop();
		} else if (name !== '' && name !== '.') {
			names.push(name);
		}
	}
	if (names.length === 0) {
		return '/';
	}
	return `/${names.join('/')}${path.endsWith('/') ? '/' : ''}`;
}

/** The characters that Go escapes in a path (net/url, encodePath). */
const NEEDS_ESCAPE = /[^A-Za-z0-9\-_.~$&+,/:;=@]/g;

function escapePath(path: string): string {
	return path.replace(NEEDS_ESCAPE, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);
}

/** Percent-decodes like Go's net/url, producing byte strings (JS strings of characters 0 to 255). */
export function unescapeUrl(text: string, options: { readonly plusIsSpace: boolean }): Unescaped {
	let bad: string | null = null;
	const spaced = options.plusIsSpace ? text.replaceAll('+', ' ') : text;
	const decoded = spaced.replace(ESCAPE, (whole, digits: string | undefined, at: number) => {
		if (digits === undefined) {
			bad ??= text.slice(at, at + 3);
			return whole;
		}
		return String.fromCharCode(Number.parseInt(digits, 16));
	});
	// JSON approximates Go's %q for these strings of at most three bytes.
	return bad === null ? { ok: true, text: decoded } : { ok: false, cause: `invalid URL escape ${JSON.stringify(bad)}` };
}
