/**
 * Derives the member ID, the cluster ID and the bootstrap command of a new cluster from the --initial-cluster options. Each initial member writes log
 * entry 1 itself, so all must compute identical bytes. The entry therefore omits member names. Each member publishes its name later.
 */

import { NO_MEMBER, type RequestId, type Slot, type Term } from '../base/brand.ts';
import { idToHex } from '../base/bytes.ts';
import type { Config } from '../config/config.ts';
import { COMMAND_KIND, encodeCommand } from '../protocol/command.ts';
import { MEMBER_IDENTITY } from '../state/auth/identity.ts';
import { type BootstrapBody, encodeBootstrap } from '../state/members/commands.ts';
import { clusterIdOf, memberId } from '../state/members/member-id.ts';
import type { MemberRecord } from '../state/members/record.ts';
import { sha1 } from '../storage/fs/sha1.ts';

export interface ClusterBootstrap {
	readonly memberId: string;
	readonly clusterId: string;
	/** The small number that identifies this member in the Raft core. */
	readonly slot: number;
	/** The encoded bootstrap command, and its body. */
	readonly bootstrap: Uint8Array;
	readonly body: BootstrapBody;
}

export function bootstrapCluster(config: Config): ClusterBootstrap {
	const members = config.initialCluster
		.map(({ name, urls }) => ({ name, urls: [...urls].sort(), id: memberId(urls, config.initialClusterToken, sha1) }))
		.sort((a, b) => (a.id < b.id ? -1 : 1));
	const ids = members.map(({ id }) => id);
	const clusterId = idToHex(clusterIdOf(ids, sha1));
	const records = members.map(
		({ id, urls }, i): MemberRecord => ({ slot: (i + 1) as Slot, id: idToHex(id), name: '', peerUrls: urls, clientUrls: [], learner: false }),
	);
	const self = members.findIndex(({ name }) => name === config.name);
	const body: BootstrapBody = { clusterId, members: records };
	const bootstrap = encodeCommand({
		kind: COMMAND_KIND.bootstrap,
		origin: { slot: NO_MEMBER, boot: 0, requestId: 0 as RequestId },
		term: 0 as Term,
		identity: MEMBER_IDENTITY,
		body: encodeBootstrap(body),
	});
	return { memberId: self === -1 ? '' : idToHex(ids[self] as bigint), clusterId, slot: self + 1, bootstrap, body };
}
