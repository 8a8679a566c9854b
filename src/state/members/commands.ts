/** The bodies of the commands that modify the members table, and their JSON encoding. */

import { decodeJson, encodeJson } from '../../base/json.ts';
import type { MemberRecord } from './record.ts';

/** Body of COMMAND_KIND.bootstrap. */
export interface BootstrapBody {
	readonly clusterId: string;
	/** Slots (the members' numeric IDs in the Raft core) are assigned from 1, in member ID order. */
	readonly members: readonly MemberRecord[];
}

/** Body of COMMAND_KIND.publish. */
export interface PublishBody {
	readonly id: string;
	readonly name: string;
	readonly clientUrls: readonly string[];
	/** A stored entry may lack it. This field and the next two are explained in version-commands.ts. */
	readonly protocolVersion?: number;
	readonly versions?: unknown;
	readonly downgradeTo?: number;
}

/** Body of COMMAND_KIND.add_member. The store assigns the slot unless the body specifies one. */
export interface AddMemberBody {
	readonly id: string;
	/** Sorted. */
	readonly peerUrls: readonly string[];
	readonly learner: boolean;
	/** The proposing member's --max-learners. It is part of the command so that every store makes the same decision. */
	readonly learnersMax: number;
	/** The member's numeric ID in the Raft core. Set only for a member imported from etcd's data. Defaults to the next free slot. */
	readonly slot?: number;
}

/** Body of COMMAND_KIND.remove_member and COMMAND_KIND.promote_member. */
export interface MemberIdBody {
	readonly id: string;
}

/** Body of COMMAND_KIND.update_member. */
export interface UpdateMemberBody {
	readonly id: string;
	/** Sorted. */
	readonly peerUrls: readonly string[];
}

/** Body of COMMAND_KIND.replace_member: atomically removes the member `replaces` and makes the member `id` a voter. */
export interface ReplaceMemberBody {
	/** ID of the incoming member, which is either new or a learner. */
	readonly id: string;
	/** Sorted. Empty for a learner, which keeps its URLs. */
	readonly peerUrls: readonly string[];
	readonly replaces: string;
}

/** These commands are rare and small, so they use JSON, which is easy to read in a log dump. */
export const encodeBootstrap = encodeJson<BootstrapBody>;
export const encodePublish = encodeJson<PublishBody>;
export const encodeAddMember = encodeJson<AddMemberBody>;
export const encodeMemberId = encodeJson<MemberIdBody>;
export const encodeUpdateMember = encodeJson<UpdateMemberBody>;
export const encodeReplaceMember = encodeJson<ReplaceMemberBody>;
export const decodePublish = decodeJson<PublishBody>;
export const decodeAddMember = decodeJson<AddMemberBody>;
export const decodeMemberId = decodeJson<MemberIdBody>;
export const decodeUpdateMember = decodeJson<UpdateMemberBody>;
export const decodeBootstrap = decodeJson<BootstrapBody>;
