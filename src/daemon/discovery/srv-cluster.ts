/** Derives the founding members of a cluster from DNS SRV records. srv-lookup.ts makes the DNS queries. */
import { canonicalAddress } from '../../base/ip-address.ts';
import type { ClusterMember } from '../../config/initial-cluster.ts';
import { parseInitialCluster } from '../../config/initial-cluster.ts';

/** One SRV record, with the addresses of its target. */
export interface SrvTarget {
	readonly scheme: 'http' | 'https';
	/** Without the trailing dot. */
	readonly host: string;
	readonly port: number;
	readonly addresses: readonly string[];
}

/** One of this member's advertised peer URLs. */
export interface OwnUrl {
	readonly url: string;
	readonly addresses: readonly string[];
}

export type SrvCluster = { readonly ok: true; readonly members: readonly ClusterMember[] } | { readonly ok: false; readonly problem: string };

/** URLs are copied verbatim from the records, so that all members derive the same IDs. The other members are named 0, 1, 2 and so on. */
export function clusterOfTargets(targets: readonly SrvTarget[], own: { readonly name: string; readonly urls: readonly OwnUrl[] }): SrvCluster {
	const ownUrls = new Map(own.urls.flatMap(({ url, addresses }) => addresses.map((address) => [addressKey(address, new URL(url)), url] as const)));
	const found = new Set<string>();
	const parts: string[] = [];
	let number = 0;
	for (const { scheme, host, port, addresses } of targets) {
		const target = `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`;
		const url = addresses.map((address) => ownUrls.get(`${canonicalAddress(address)} ${port}`)).find((each) => each !== undefined);
		if (url === undefined) {
			number += String(number) === own.name ? 1 : 0;
			parts.push(`${number}=${target}`);
			number += 1;
		} else if (url.startsWith(`${scheme}:`)) {
			found.add(url);
			parts.push(`${own.name}=${target}`);
		} else {
			return { ok: false, problem: `the SRV target ${target} is this member's ${url}, but with a different scheme` };
		}
	}
	const missing = own.urls.find(({ url }) => !found.has(url));
	if (missing !== undefined) {
		return {
			ok: false,
			problem: `cannot find the local member ${own.name} (${missing.url}) in the SRV records: ${parts.join(',') || 'no records found'}`,
		};
	}
	const parsed = parseInitialCluster(parts.join(','));
	return parsed.ok ? { ok: true, members: parsed.members } : { ok: false, problem: `the list of members ${parsed.rule}` };
}

function addressKey(address: string, { port, protocol }: URL): string {
	return `${canonicalAddress(address)} ${port === '' ? (protocol === 'https:' ? 443 : 80) : port}`;
}
