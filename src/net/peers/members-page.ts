/** Serves and fetches the peer port's public /members route. The format is etcd's, plus each member's slot (its number in the Raft core). */

import { isStringArray } from '../../base/json.ts';
import type { ReportedCluster, ReportedMember } from '../../state/members/joining.ts';
import { isRestoredState, RESTORED_STATE_HEADER } from '../../state/members/restored-state.ts';
import { isId } from '../../state/members/storage.ts';
import { fetchText, type PeerTls } from './http-client.ts';
import type { PeerRoster } from './roster.ts';
import { isSlot, parseRows } from './rpcs.ts';

export const MEMBERS_PATH = '/members';
/** Response header set by a member that has the v2 API disabled. A joining member that sees it also leaves the API disabled. */
export const V2_DISABLED_HEADER = 'x-quorate-v2-disabled';
/** Response header set by a member whose data came from etcd. A joining member that sees it also forwards v2 writes by default. */
export const V2_FORWARD_HEADER = 'x-quorate-v2-forward';

/** Built by hand, because JSON.stringify cannot write 64-bit IDs as numbers. */
export function membersJson(roster: PeerRoster): string {
	const rows = roster.members.map(({ id, ...fields }) => ({ id: BigInt(`0x${id}`), ...fields }));
	rows.sort((a, b) => (a.id < b.id ? -1 : 1));
	const texts = rows.map(({ id, urls, isLearner = false, name, clientUrls = [], slot }) => {
		const learning = isLearner ? ',"isLearner":true' : '';
		const named = name === '' ? '' : `,"name":${JSON.stringify(name)}`;
		const reached = clientUrls.length === 0 ? '' : `,"clientURLs":${JSON.stringify(clientUrls)}`;
		return `{"id":${id},"peerURLs":${JSON.stringify(urls)}${learning}${named}${reached},"slot":${slot}}`;
	});
	return `[${texts.join(',')}]`;
}

/** Fetches the member list from `url`. If there is no valid response, returns the reason for the failure. */
export async function fetchMembers(url: string, tls: PeerTls, timeoutMilliseconds: number): Promise<ReportedCluster | { readonly reason: string }> {
	const response = await fetchText({ url, path: MEMBERS_PATH, headers: {}, expected: {}, tls, timeoutMilliseconds });
	if (!response.ok) {
		return { reason: response.reason };
	}
	const clusterId = response.headers['x-etcd-cluster-id'];
	// Quote the IDs first, because JSON.parse would round them.
	const members = parseRows(response.body.replace(/"id":(\d{1,20})/g, '"id":"$1"'), readMember);
	const isValid = isId(clusterId) && members !== null;
	const v2 = response.headers[V2_DISABLED_HEADER] === undefined ? {} : { isV2Disabled: true };
	const routing = response.headers[V2_FORWARD_HEADER] === undefined ? {} : { forwardsV2: true };
	const restoredState = response.headers[RESTORED_STATE_HEADER];
	const restored = isRestoredState(restoredState) ? { restoredState } : {};
	return isValid ? { clusterId, members, ...v2, ...routing, ...restored } : { reason: 'its response is not a valid member list' };
}

function readMember({ id, slot, name = '', peerURLs, isLearner }: Readonly<Record<string, unknown>>): ReportedMember | null {
	const isValid = typeof id === 'string' && /^\d{1,20}$/.test(id) && isSlot(slot) && typeof name === 'string' && isStringArray(peerURLs);
	return isValid ? { id: BigInt(id).toString(16), slot, name, peerUrls: peerURLs, ...(isLearner === true ? { learner: true } : {}) } : null;
}
