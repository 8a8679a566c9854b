/** Fetches the member lists of the other members in --initial-cluster. */
import type { Config } from '../../config/config.ts';
import type { PeerTls } from '../../net/peers/http-client.ts';
import type { ReportedCluster } from '../../state/members/joining.ts';

export type PeerReport = ReportedCluster & { readonly url: string };
export type PeerResponse = PeerReport | { readonly url: string; readonly reason: string };

const TIMEOUT_MILLISECONDS = 1_000;

/** Returns a response for each URL. Loads the HTTP client only if there are peers to query. */
export async function queryListedPeers(config: Config, tls: PeerTls, timeoutMilliseconds = TIMEOUT_MILLISECONDS): Promise<readonly PeerResponse[]> {
	const urls = listedPeerUrls(config);
	if (urls.length === 0) {
		return [];
	}
	const { fetchMembers } = await import('../../net/peers/members-page.ts');
	return Promise.all(urls.map(async (url) => ({ url, ...(await fetchMembers(url, tls, timeoutMilliseconds)) })));
}

/** Omits the peers that return no member list. */
export async function reportsOfListedPeers(config: Config, tls: PeerTls): Promise<readonly PeerReport[]> {
	return (await queryListedPeers(config, tls)).filter(isReport);
}

export function isReport(response: PeerResponse): response is PeerReport {
	return 'members' in response;
}

export function listedPeerUrls({ initialCluster, name }: Config): readonly string[] {
	return initialCluster.filter((member) => member.name !== name).flatMap(({ urls }) => urls);
}
