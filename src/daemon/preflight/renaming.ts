/**
 * Checks a changed --name. As in etcd, a member may be renamed, but not to the name of another member of its cluster. Such a name indicates a swapped
 * or copied data directory, which could let two processes vote as one member. Read-only.
 */
import { FatalError } from '../../base/exit-codes.ts';
import type { Config } from '../../config/config.ts';
import { bootstrapCluster } from '../../runtime/cluster-bootstrap.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import type { MemberIdentity } from '../../storage/data-dir/member-identity.ts';
import { checkpointOf } from '../../storage/store/read-only-store.ts';
import { replay } from '../recovery/replay.ts';
import { surveyDirectory } from '../recovery/survivor.ts';

/** Throws FatalError data_dir_foreign if --name belongs to another member. Reads the whole store. The directory must not be in use. */
export function rejectNameOfOtherMember(config: Config, identity: MemberIdentity): void {
	const { name, dataDir } = config;
	const other = ownerOfName(config, identity);
	if (other !== null && other !== identity.memberId) {
		const fact = `the data directory belongs to the member "${identity.name}" (${identity.memberId})`;
		throw new FatalError(
			'data_dir_foreign',
			`--data-dir=${dataDir}: --name=${name}: ${fact}, and "${name}" is another member of its cluster (${other})`,
		);
	}
}

/** Returns the ID of the member that has the configured name, or null if none is known. */
function ownerOfName(config: Config, identity: MemberIdentity): string | null {
	const members = storedMembers(config.dataDir);
	if (members.length === 0) {
		const { clusterId, memberId } = bootstrapCluster(config);
		return clusterId === identity.clusterId && memberId !== '' ? memberId : null;
	}
	// A member that has not started since it was added or restored has no name. Match such members by their URLs in --initial-cluster.
	const urls = config.initialCluster.find(({ name }) => name === config.name)?.urls ?? [];
	const hasName = ({ name, peerUrls }: MemberRecord): boolean => (name === '' ? peerUrls.some((url) => urls.includes(url)) : name === config.name);
	return members.find((member) => member.id !== identity.memberId && hasName(member))?.id ?? null;
}

/** Replays the log to its end, because after a crash the store's checkpoint may not contain the members' names yet. */
export function storedMembers(directory: string): readonly MemberRecord[] {
	if (checkpointOf(directory) === null) {
		return [];
	}
	const survivor = surveyDirectory(directory);
	return replay(survivor, survivor.applied.index).members;
}
