/**
 * Tests whether a proxy in front of etcd's peer URLs refuses the HTTP upgrade that quorate's members need. It requests /version without and with the
 * upgrade. etcd ignores the Upgrade header, so any difference comes from a proxy. etcd's Raft streams are not touched.
 */
import { splitUrl } from '../../config/urls.ts';
import { dialUpgrade, fetchText, type PeerTls, type UpgradeResult } from '../../net/peers/http-client.ts';
import { PEER_PROTOCOL } from '../../net/peers/link.ts';
import { CALL_MILLISECONDS, inParallel } from '../../services/migration/source.ts';
import { combine, type Problems } from './problems.ts';

export interface Peers {
	/** For each member. */
	readonly urls: readonly (readonly string[])[];
	/** The client URL at which the trial reaches etcd. */
	readonly endpoint: string;
	readonly tls: PeerTls;
}

type Outcome = { readonly kind: 'passed' } | { readonly kind: 'refused' | 'unchecked'; readonly reason: string };

const LOOPBACK = /^https?:\/\/(?:localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])(?:[:/]|$)/;
const REMEDY = `make it forward the peer port as TCP, or allow the upgrade to ${PEER_PROTOCOL}`;

export async function checkPeerUpgrades(peers: Peers): Promise<Problems> {
	const outcomes = await inParallel(peers.urls.flat(), async (url) => ({ url, ...(await probe(url, peers)) }));
	const byReason = (kind: 'refused' | 'unchecked') => {
		const found = outcomes.flatMap((outcome) => (outcome.kind === kind ? [outcome] : []));
		const urlsOf = (reason: string): string[] => found.flatMap((each) => (each.reason === reason ? [each.url] : []));
		return [...new Set(found.map(({ reason }) => reason))].map((reason) => ({ reason, at: urlsOf(reason).join(', ') }));
	};
	const refusals = byReason('refused').map(({ at, reason }) => `a proxy at ${at} refuses the HTTP upgrade between members (${reason}): ${REMEDY}`);
	const unchecked = byReason('unchecked').map(({ at, reason }) => `whether ${at} would pass the HTTP upgrade between members, because ${reason}`);
	// A single member has no peer traffic until a second one joins.
	return combine(peers.urls.length > 1 ? { blockers: refusals, unchecked } : { warnings: refusals, unchecked });
}

async function probe(url: string, { endpoint, tls }: Peers): Promise<Outcome> {
	if (splitUrl(url)?.scheme.startsWith('http') !== true || (LOOPBACK.test(url) && !LOOPBACK.test(endpoint))) {
		return { kind: 'unchecked', reason: "only etcd's machine can connect there" };
	}
	// etcd would log a rejected connection.
	if (url.startsWith('https:') && tls === null) {
		return { kind: 'unchecked', reason: "that needs a member's peer certificate and key" };
	}
	const request = { url, path: '/version', headers: {}, expected: {}, tls, timeoutMilliseconds: CALL_MILLISECONDS };
	const control = await fetchText(request);
	if (!control.ok || !control.body.includes('"etcdserver"')) {
		return { kind: 'unchecked', reason: 'etcd does not respond there to this machine' };
	}
	const result = await new Promise<UpgradeResult>((resolve) => dialUpgrade(request, PEER_PROTOCOL, resolve));
	if (result.ok) {
		result.socket.destroy();
	} else if (result.status === null) {
		return { kind: 'unchecked', reason: `the request got no response: ${result.reason}` };
	} else if (result.status !== 200) {
		return { kind: 'refused', reason: `status ${result.status}` };
	}
	// etcd sends neither header.
	const hasProxy = result.ok || 'server' in control.headers || 'via' in control.headers;
	return hasProxy ? { kind: 'unchecked', reason: `an HTTP proxy responds there, and may drop the Upgrade header: ${REMEDY}` } : { kind: 'passed' };
}
