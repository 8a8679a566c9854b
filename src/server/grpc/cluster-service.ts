/** The etcdserverpb.Cluster service: lists and changes members. As in etcd, its response headers have no revision. */

import { hexToId } from '../../base/bytes.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromHex } from '../../protocol/etcdpb/long-id.ts';
import { forCall } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import { list } from '../../state/members/table.ts';
import type { Served } from '../auth/gate.ts';
import type { MemberChanges } from '../members/member-changes.ts';
import { decodeFor, failWithCode, headerMessage, type ServiceContext } from './service-context.ts';

const { MemberAddRequest, MemberAddResponse, MemberListRequest, MemberListResponse, MemberPromoteRequest, MemberRemoveRequest, MemberUpdateRequest } =
	etcdserverpb;

export function clusterMethods(context: ServiceContext, changes: MemberChanges): Served<'etcdserverpb.Cluster'> {
	const respond = (call: RpcCall) => forCall(call, (code: number) => respondWithMembers(context, code, call));
	return {
		'/etcdserverpb.Cluster/MemberList': { shape: 'unary', handle: (request, call) => memberList(context, request, call) },
		'/etcdserverpb.Cluster/MemberAdd': {
			shape: 'unary',
			handle: (request, call, identity) => memberAdd(context, changes, { request, identity }, call),
		},
		'/etcdserverpb.Cluster/MemberRemove': {
			shape: 'unary',
			handle: (request, call, identity) => {
				const id = decodeFor(call, () => hexFromLong(MemberRemoveRequest.decode(request).ID));
				if (id !== null) {
					changes.remove(id, respond(call), identity);
				}
			},
		},
		'/etcdserverpb.Cluster/MemberUpdate': {
			shape: 'unary',
			handle: (request, call, identity) => {
				const parsed = decodeFor(call, () => MemberUpdateRequest.decode(request));
				if (parsed !== null) {
					changes.update(hexFromLong(parsed.ID), parsed.peerURLs, respond(call), identity);
				}
			},
		},
		'/etcdserverpb.Cluster/MemberPromote': {
			shape: 'unary',
			handle: (request, call, identity) => {
				const parsed = decodeFor(call, () => MemberPromoteRequest.decode(request));
				if (parsed === null) {
					return;
				}
				const promotes = hexFromLong(parsed.ID);
				if (parsed.replaces.isZero()) {
					changes.promote(promotes, respond(call), identity);
				} else {
					changes.replace({ incoming: { promotes }, replaces: hexFromLong(parsed.replaces) }, respond(call), identity);
				}
			},
		},
	};
}

function memberList(context: ServiceContext, request: Uint8Array, call: RpcCall): void {
	const parsed = decodeFor(call, () => MemberListRequest.decode(request));
	if (parsed?.linearizable === true) {
		context.worker.awaitLinearizable((code) => respondWithMembers(context, code, call));
	} else if (parsed !== null) {
		respondWithMembers(context, 0, call);
	}
}

interface IdentifiedRequest {
	readonly request: Uint8Array;
	readonly identity: Identity;
}

function memberAdd(context: ServiceContext, changes: MemberChanges, { request, identity }: IdentifiedRequest, call: RpcCall): void {
	const parsed = decodeFor(call, () => MemberAddRequest.decode(request));
	if (parsed === null) {
		return;
	}
	const respond = (code: number, id: string): void => {
		if (code !== 0) {
			failWithCode(call, code);
			return;
		}
		const members = membersById(context);
		const member = members.find((each) => each.id === id);
		const response = { header: headerMessage(context, 0), member: member === undefined ? null : toMessage(member), members: members.map(toMessage) };
		call.succeed(MemberAddResponse.encode(response).finish());
	};
	changes.add({ peerUrls: parsed.peerURLs, learner: parsed.isLearner }, forCall(call, respond), identity);
}

/** Serves every method but MemberAdd, because their responses share one wire format: the header is field 1 and the members are field 2. */
function respondWithMembers(context: ServiceContext, code: number, call: RpcCall): void {
	if (code === 0) {
		const response = { header: headerMessage(context, 0), members: membersById(context).map(toMessage) };
		call.succeed(MemberListResponse.encode(response).finish());
	} else {
		failWithCode(call, code);
	}
}

function membersById(context: ServiceContext): MemberRecord[] {
	return context.worker.reader.read(list).sort((a, b) => (hexToId(a.id) < hexToId(b.id) ? -1 : 1));
}

function toMessage(member: MemberRecord): etcdserverpb.Member.$Properties {
	return {
		ID: longFromHex(member.id),
		name: member.name,
		peerURLs: [...member.peerUrls],
		clientURLs: [...member.clientUrls],
		isLearner: member.learner,
	};
}
