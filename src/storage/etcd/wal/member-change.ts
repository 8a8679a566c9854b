/**
 * Translates etcd's membership changes into commands. raftpb.ConfChange has type = 2, node_id = 3 and context = 4, which is JSON. IDs are read from
 * the protobuf message, because JavaScript would round the numbers in the JSON.
 */
import { idToHex } from '../../../base/bytes.ts';
import { isStringArray, parseObject } from '../../../base/json.ts';
import { COMMAND_KIND } from '../../../protocol/command.ts';
import { bytesOf, numberOf, readProtoFields, unsignedOf } from '../../../protocol/etcdpb/proto-reader.ts';
import { encodeAddMember, encodeMemberId, encodeUpdateMember } from '../../../state/members/commands.ts';
import { slotOf } from './slots.ts';
import { NO_OP, type TranslatedEntry, unknownEntry } from './translated-entry.ts';
import type { EtcdEntry } from './wal.ts';

const CHANGE = { add: 0, remove: 1, update: 2, addLearner: 3 } as const;
/** How far etcd advances the v2 index for each membership change. A removal writes two v2 keys. */
const V2_INDEXES = { change: 1, removal: 2 } as const;
const decoder = new TextDecoder();

export function translateMemberChange(entry: EtcdEntry, learnersMax: number): TranslatedEntry {
	const fields = readProtoFields(entry.data) ?? [];
	const type = numberOf(fields, 2);
	const id = idToHex(unsignedOf(fields, 3));
	if (type === CHANGE.remove) {
		return { ...NO_OP, kind: COMMAND_KIND.remove_member, body: encodeMemberId({ id }), v2Indexes: V2_INDEXES.removal };
	}
	const context = parseObject(decoder.decode(bytesOf(fields, 4)));
	// A promotion has no URLs, and Go encodes that as null.
	const urls = context?.['peerURLs'] ?? [];
	if (context === null || !isStringArray(urls) || (type !== CHANGE.add && type !== CHANGE.update && type !== CHANGE.addLearner)) {
		throw unknownEntry(entry, `unknown or malformed membership change of type ${type}`);
	}
	const peerUrls = urls.toSorted();
	if (type === CHANGE.update) {
		return { ...NO_OP, kind: COMMAND_KIND.update_member, body: encodeUpdateMember({ id, peerUrls }), v2Indexes: V2_INDEXES.change };
	}
	if (context['isPromote'] === true) {
		return { ...NO_OP, kind: COMMAND_KIND.promote_member, body: encodeMemberId({ id }), v2Indexes: V2_INDEXES.change };
	}
	const learner = type === CHANGE.addLearner || context['isLearner'] === true;
	const body = encodeAddMember({ id, peerUrls, learner, learnersMax, slot: slotOf(id) });
	return { ...NO_OP, kind: COMMAND_KIND.add_member, body, v2Indexes: V2_INDEXES.change };
}
