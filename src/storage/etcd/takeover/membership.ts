/**
 * Reads the cluster membership from etcd's database, as of its applied index. The database is authoritative since etcd 3.6. Earlier versions write
 * the same buckets, but load the membership from their v2 store.
 *
 *   members           id in hex -> JSON: peerURLs, isLearner, name, clientURLs
 *   members_removed   id in hex -> "removed"
 */

import { parseObject } from '../../../base/json.ts';
import { isId } from '../../../state/members/storage.ts';
import type { BboltFileReader } from '../bbolt/file-reader.ts';
import { damagedPage } from '../bbolt/format.ts';
import { type StoredMember, toStoredMember } from './v2-store.ts';

export interface Membership {
	readonly members: readonly StoredMember[];
	/** Member IDs in hex. */
	readonly removed: readonly string[];
}

const decoder = new TextDecoder();

export function readMembership(reader: BboltFileReader): Membership {
	const members = Array.from(reader.entries('members'), ({ key, value, page }) => {
		const fields = parseObject(decoder.decode(value));
		const id = decoder.decode(key);
		if (fields === null || !isId(id)) {
			throw damagedPage(page, 'invalid member record in bucket "members"');
		}
		const member = toStoredMember(id, fields);
		// etcd stores an initial member's name before that member first runs. Clear it, because quorate treats a member with a name as started.
		return member.clientUrls.length === 0 ? { ...member, name: '' } : member;
	});
	return { members, removed: Array.from(reader.entries('members_removed'), ({ key }) => decoder.decode(key)) };
}

/** True if the ID belongs to a current or removed member. */
export function wasAdmitted({ members, removed }: Membership, id: string): boolean {
	return removed.includes(id) || members.some((member) => member.id === id);
}
