/** Parses --initial-cluster: name=url,name=url. A member with several URLs is listed once per URL. Extra commas are ignored. */
import { parseUrls } from './urls.ts';

export interface ClusterMember {
	readonly name: string;
	/** Peer URLs, sorted. */
	readonly urls: readonly string[];
}

export type ParsedCluster = { readonly ok: true; readonly members: readonly ClusterMember[] } | { readonly ok: false; readonly rule: string };

/** Returns the members sorted by name. */
export function parseInitialCluster(text: string): ParsedCluster {
	const urlsByName = new Map<string, string[]>();
	const nameByUrl = new Map<string, string>();
	const parts = text.split(',').filter((part) => part.trim() !== '');
	if (parts.length === 0) {
		return { ok: false, rule: 'must be a list of name=url with at least one member' };
	}
	for (const part of parts) {
		const equals = part.indexOf('=');
		const name = part.slice(0, Math.max(0, equals)).trim();
		if (name === '') {
			return { ok: false, rule: `must be a list of name=url (${JSON.stringify(part)} is invalid)` };
		}
		const parsed = parseUrls(part.slice(equals + 1), 'advertise');
		if (!parsed.ok) {
			return { ok: false, rule: `has a URL for ${name} that ${parsed.rule}` };
		}
		for (const url of parsed.urls) {
			const other = nameByUrl.get(url);
			if (other !== undefined) {
				return { ok: false, rule: `must not list a URL twice (${url} is listed for ${other} and ${name})` };
			}
			nameByUrl.set(url, name);
			urlsByName.set(name, [...(urlsByName.get(name) ?? []), url]);
		}
	}
	const members = [...urlsByName].map(([name, urls]) => ({ name, urls: urls.sort() }));
	return { ok: true, members: members.sort((a, b) => (a.name < b.name ? -1 : 1)) };
}
